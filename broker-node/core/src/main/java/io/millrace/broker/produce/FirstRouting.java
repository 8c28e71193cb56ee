package io.millrace.broker.produce;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.produce.PlainRecords.Plain;
import io.millrace.replication.state.Producer.Content;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Sends the records of a numbered request that are stored already to the partitions that have them, even if partitions
 * were added since. Only a partition detects duplicates, so records that went to another one would be stored twice.
 *
 * <p>A split can refuse one part of a request after another one was stored, so each partition is considered alone. What it
 * has stored of the request shows among how many partitions that part was routed. The leaders are asked only if the
 * request can be older than the present number. Thread safe.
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

    /** The partitions to which a router sends exactly what they have stored of a request. */
    private record Match(RecordRouter router, Set<Integer> partitions) {}

    private final Stored stored;
    private final Cache<Sender, Seen> seen =
            CacheBuilder.newBuilder().maximumSize(MAX_PRODUCERS).build();

    FirstRouting(Stored stored) {
        this.stored = stored;
    }

    /**
     * Returns the records, with a partition in those that the present routing must not decide. Throws the fault of a leader
     * that does not respond.
     */
    List<Plain> pinned(Topic topic, List<Plain> records, NumberedRequest request, long deadlineNanos) {
        int count = topic.partitions().size();
        if (count == 1 || !RecordRouter.choosesAny(topic, records)) {
            return records;
        }
        Sender sender = new Sender(topic.id(), request.producerId());
        Seen before = seen.getIfPresent(sender);
        boolean isRecent = before != null && before.partitions() == count && before.sequence() <= request.sequence();
        Map<Integer, Content> found = isRecent ? Map.of() : stored.records(topic, request, deadlineNanos);
        if (found.isEmpty()) {
            seen.put(sender, new Seen(request.sequence(), count));
            return records;
        }
        RecordRouter present = new RecordRouter(topic);
        List<Match> matches = matches(topic, records, request.sequence(), found);
        return records.stream()
                .map(record -> {
                    int usual = present.partition(record, request.sequence());
                    int partition = partition(record, request.sequence(), usual, matches);
                    return partition == usual ? record : record.in(partition);
                })
                .toList();
    }

    /** Returns the matches of the earlier numbers of partitions. Those that explain more partitions come first. */
    private static List<Match> matches(Topic topic, List<Plain> records, int turn, Map<Integer, Content> found) {
        List<Match> matches = new ArrayList<>();
        for (int count = topic.partitions().size(); count > Collections.min(found.keySet()); count--) {
            RecordRouter router = new RecordRouter(topic, count);
            Set<Integer> same = new HashSet<>();
            records.stream()
                    .collect(Collectors.groupingBy(record -> router.partition(record, turn)))
                    .forEach((partition, own) -> {
                        Content content = found.get(partition);
                        if (content != null && content.matches(new Content(own.size(), RequestHash.of(own)))) {
                            same.add(partition);
                        }
                    });
            if (same.size() == found.size()) {
                return List.of(new Match(router, same));
            }
            if (!same.isEmpty()) {
                matches.add(new Match(router, same));
            }
        }
        matches.sort(Comparator.comparingInt(match -> -match.partitions().size()));
        return matches;
    }

    private static int partition(Plain record, int turn, int usual, List<Match> matches) {
        for (Match match : matches) {
            int first = match.router().partition(record, turn);
            // A partition takes one batch of a request, so a record cannot join one that is stored.
            if (match.partitions().contains(first) || match.partitions().contains(usual)) {
                return first;
            }
        }
        return usual;
    }
}
