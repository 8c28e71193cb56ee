package io.millrace.broker.produce;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.produce.PlainRecords.Plain;
import io.millrace.replication.state.Producer.Content;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Routes a retry of a numbered request as its first attempt was routed, even if partitions were added since. Only a
 * partition detects duplicates, so records that went to another one would be stored twice.
 *
 * <p>The earlier number of partitions is not stored. It follows from which records of the request each partition has.
 * The leaders are asked only if the request can be older than the present number. Thread safe.
 */
final class FirstRouting {
    private static final int MAX_PRODUCERS = 100_000;

    /** Returns what is stored of a request, for each partition that has some. Blocks. */
    interface Stored {
        Map<Integer, Content> records(Topic topic, NumberedRequest request, long deadlineNanos);
    }

    private record Sender(UUID topic, long producerId) {}

    /** A request that was first routed to this number of partitions. The producer sent its later ones after that. */
    private record Seen(int sequence, int partitions) {}

    private final Stored stored;
    private final Cache<Sender, Seen> seen =
            CacheBuilder.newBuilder().maximumSize(MAX_PRODUCERS).build();

    FirstRouting(Stored stored) {
        this.stored = stored;
    }

    /** Returns the router of a request. Throws the fault of a leader that does not respond. */
    RecordRouter router(Topic topic, List<Plain> records, NumberedRequest request, long deadlineNanos) {
        int count = topic.partitions().size();
        RecordRouter present = new RecordRouter(topic);
        if (count == 1 || !present.choosesAny(records)) {
            return present;
        }
        Sender sender = new Sender(topic.id(), request.producerId());
        Seen before = seen.getIfPresent(sender);
        boolean isRecent = before != null && before.partitions() == count && before.sequence() <= request.sequence();
        Map<Integer, Content> found = isRecent ? Map.of() : stored.records(topic, request, deadlineNanos);
        if (found.isEmpty()) {
            seen.put(sender, new Seen(request.sequence(), count));
            return present;
        }
        int likely = before != null && before.sequence() == request.sequence() ? before.partitions() : count;
        int fewest = Collections.max(found.keySet()) + 1;
        IntStream others = IntStream.iterate(count, number -> number >= fewest, number -> number - 1);
        return IntStream.concat(IntStream.of(likely), others)
                .mapToObj(number -> new RecordRouter(topic, number))
                .filter(router -> explains(router, records, request, found))
                .findFirst()
                .orElseGet(() -> new RecordRouter(topic, likely));
    }

    /** Returns whether a router sends to each partition exactly what that has stored of the request. */
    private static boolean explains(
            RecordRouter router, List<Plain> records, NumberedRequest request, Map<Integer, Content> found) {
        Map<Integer, List<Plain>> routed =
                records.stream().collect(Collectors.groupingBy(record -> router.partition(record, request.sequence())));
        return found.entrySet().stream().allMatch(stored -> {
            List<Plain> own = routed.getOrDefault(stored.getKey(), List.of());
            return stored.getValue().matches(new Content(own.size(), RequestHash.of(own)));
        });
    }
}
