package io.millrace.mirror.copy;

import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.quota.Throttle;
import io.millrace.error.FaultException;
import io.millrace.mirror.copy.PartitionCopy.Need;
import io.millrace.mirror.copy.PartitionCopy.Request;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceReader;
import io.millrace.mirror.source.SourceReader.EpochQuery;
import io.millrace.mirror.source.SourceReader.FetchQuery;
import io.millrace.mirror.source.SourceReader.Reply;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Combines the requests of one link's partitions on this broker, and limits their memory. One thread uses it.
 *
 * <p>Each broker of the source has one request in flight. Responses in flight share one half of the link's memory
 * equally, so that a silent broker takes nothing from the others. Batches that are not stored yet have the other half.
 */
final class LinkCopy implements AutoCloseable {
    private static final int HALF_BYTES = 16 << 20;
    private static final int MAX_RESPONSE_BYTES = 4 << 20;

    /** Of a larger fetch, a Millrace source reads only a random part. */
    static final int MAX_FETCH_PARTITIONS = 10_000;

    /** Far below the queue of a shard's writer, which the link shares with producers. */
    private static final int MAX_SENT_BATCHES = 4_000;

    private static final int MAX_PARTITION_BATCHES = 2_000;
    private static final Duration WAIT = Duration.ofMillis(300);

    /** For a fetch without some of the broker's partitions, which cannot fetch until it has ended. */
    private static final Duration SHORT_WAIT = Duration.ofMillis(10);

    /** While a partition has a problem, the reader is replaced at this age, since its credentials may be outdated. */
    private static final Duration RENEWAL = Duration.ofSeconds(30);

    private final Supplier<SourceReader> readers;
    private final Throttle throttle;
    private final Runnable wakeUp;
    private final LongSupplier nanos;

    /** The source fills a response in this order. A partition that received batches moves to the end. */
    private final Set<PartitionCopy> copies = new LinkedHashSet<>();

    private final Set<Integer> busyBrokers = new HashSet<>();
    private @Nullable SourceReader reader;
    private long readerNanos;
    private boolean isLocating;
    private boolean isReaderBroken;

    private record Part(PartitionCopy copy, Request request) {}

    /**
     * @param readers throws a {@link FaultException} if the source's file is invalid
     * @param wakeUp causes a call of {@link #step}; called on any thread
     */
    LinkCopy(Supplier<SourceReader> readers, Throttle throttle, Runnable wakeUp, LongSupplier nanos) {
        this.readers = readers;
        this.throttle = throttle;
        this.wakeUp = wakeUp;
        this.nanos = nanos;
    }

    /** Replaces the partitions. */
    void assign(Collection<PartitionCopy> wanted) {
        Set<PartitionCopy> kept = new HashSet<>(wanted);
        copies.stream().filter(copy -> !kept.contains(copy)).forEach(PartitionCopy::restart);
        copies.retainAll(kept);
        copies.addAll(wanted);
    }

    /** Does all that is possible without waiting. Returns the reader that the caller must poll, if there is one. */
    @Nullable
    SourceReader step() {
        if (isReaderBroken) {
            disconnect();
        }
        copies.forEach(PartitionCopy::advance);
        write();
        locate();
        if (reader != null) {
            request(reader);
        }
        return reader;
    }

    private void write() {
        int room = MAX_SENT_BATCHES
                - copies.stream().mapToInt(PartitionCopy::sentBatches).sum();
        for (PartitionCopy copy : copies) {
            int before = copy.sentBatches();
            int batches = Math.min(room, MAX_PARTITION_BATCHES - before);
            if (batches > 0 && copy.queuedBytes() > 0) {
                if (!throttle.acquire(copy.queuedBytes(), wakeUp)) {
                    return;
                }
                throttle.charge(copy.write(batches, wakeUp));
                room -= copy.sentBatches() - before;
            }
        }
    }

    private void locate() {
        List<PartitionCopy> waiting = isLocating
                ? List.of()
                : copies.stream().filter(PartitionCopy::needsLeader).toList();
        if (waiting.isEmpty()) {
            return;
        }
        if (reader != null
                && nanos.getAsLong() - readerNanos > RENEWAL.toNanos()
                && waiting.stream().anyMatch(copy -> !copy.progress().problem().isEmpty())) {
            disconnect();
            return;
        }
        try {
            if (reader == null) {
                reader = readers.get();
                readerNanos = nanos.getAsLong();
            }
        } catch (FaultException e) {
            waiting.forEach(copy -> copy.onUnavailable(e.fault().message()));
            return;
        }
        isLocating = true;
        List<String> topics = waiting.stream()
                .map(copy -> copy.origin().partition().topic())
                .distinct()
                .toList();
        var _ = reader.cluster(topics).whenComplete((cluster, failure) -> {
            isLocating = false;
            if (failure == null) {
                waiting.forEach(copy -> copy.locate(cluster));
            } else {
                waiting.forEach(copy -> copy.onUnavailable(reason(failure)));
                isReaderBroken = true; // the next one reads the file again
            }
        });
    }

    private void request(SourceReader source) {
        Map<Integer, List<PartitionCopy>> byBroker = new TreeMap<>();
        long heldBytes = 0;
        for (PartitionCopy copy : copies) {
            heldBytes += copy.heldBytes();
            int broker = copy.broker();
            if (broker >= 0) {
                byBroker.computeIfAbsent(broker, any -> new ArrayList<>()).add(copy);
            }
        }
        // A check of the history needs no room, and releases the batches that wait for it.
        Set<Need> kinds = heldBytes < HALF_BYTES ? Set.of(Need.BATCHES, Need.HISTORY) : Set.of(Need.HISTORY);
        byBroker.forEach((broker, led) -> {
            if (!busyBrokers.contains(broker) && !check(source, broker, led)) {
                fetch(source, broker, nextTurn(led), kinds, Math.min(MAX_RESPONSE_BYTES, HALF_BYTES / byBroker.size()));
            }
        });
    }

    /** Returns the partitions for one fetch. If there are too many, these move behind the others. */
    private List<PartitionCopy> nextTurn(List<PartitionCopy> led) {
        if (led.size() <= MAX_FETCH_PARTITIONS) {
            return led;
        }
        List<PartitionCopy> turn = led.subList(0, MAX_FETCH_PARTITIONS);
        turn.forEach(copies::remove);
        copies.addAll(turn);
        return turn;
    }

    /** Sends a request that must precede a fetch. False: none is needed. */
    private boolean check(SourceReader source, int broker, List<PartitionCopy> led) {
        List<Part> epochs = parts(led, Set.of(Need.EPOCH_END));
        if (!epochs.isEmpty()) {
            List<EpochQuery> queries = epochs.stream()
                    .map(part -> new EpochQuery(
                            part.request().target(), part.request().lastEpoch()))
                    .toList();
            await(
                    broker,
                    epochs,
                    source.epochEnds(broker, queries),
                    (part, end) -> part.copy().onEpochEnd(part.request(), end));
            return true;
        }
        List<Part> bounds = parts(led, Set.of(Need.BOUNDS));
        if (!bounds.isEmpty()) {
            var targets = bounds.stream().map(part -> part.request().target()).toList();
            await(
                    broker,
                    bounds,
                    source.bounds(broker, targets),
                    (part, found) -> part.copy().onBounds(part.request(), found));
        }
        return !bounds.isEmpty();
    }

    private void fetch(SourceReader source, int broker, List<PartitionCopy> led, Set<Need> kinds, int shareBytes) {
        List<Part> parts = parts(led, kinds);
        if (parts.isEmpty()) {
            return;
        }
        // Checks come first, because batches that are held already wait for them.
        parts.sort(Comparator.comparing(part -> part.request().kind() != Need.HISTORY));
        int maxBytes = throttle.readBytes(shareBytes);
        List<FetchQuery> queries = parts.stream()
                .map(part -> new FetchQuery(
                        part.request().target(),
                        part.request().offset(),
                        Math.min(maxBytes, part.request().maxBytes())))
                .toList();
        Duration wait = parts.size() < led.size() ? SHORT_WAIT : WAIT;
        boolean[] isEmptySoFar = {true};
        await(broker, parts, source.fetch(broker, queries, maxBytes, wait), (part, fetched) -> {
            boolean isServed = part.request().kind() == Need.HISTORY
                    ? part.copy().onHistory(part.request(), fetched, isEmptySoFar[0])
                    : part.copy().onFetched(part.request(), fetched);
            isEmptySoFar[0] &= !fetched.batches().hasRemaining();
            if (isServed && copies.remove(part.copy())) {
                copies.add(part.copy());
            }
        });
    }

    private static List<Part> parts(List<PartitionCopy> led, Set<Need> kinds) {
        List<Part> parts = new ArrayList<>();
        for (PartitionCopy copy : led) {
            Need need = copy.need();
            Request request = need != null && kinds.contains(need) ? copy.request(need) : null;
            if (request != null) {
                parts.add(new Part(copy, request));
            }
        }
        return parts;
    }

    private <T> void await(
            int broker,
            List<Part> parts,
            CompletableFuture<Map<SourcePartition, Reply<T>>> response,
            BiConsumer<Part, T> onValue) {
        busyBrokers.add(broker);
        var _ = response.thenAccept(replies -> parts.forEach(part -> deliver(part, replies, onValue)))
                .whenComplete((nothing, failure) -> {
                    busyBrokers.remove(broker);
                    if (failure != null) {
                        parts.forEach(part -> part.copy().onRefused(part.request(), reason(failure)));
                    }
                });
    }

    private static <T> void deliver(Part part, Map<SourcePartition, Reply<T>> replies, BiConsumer<Part, T> onValue) {
        Reply<T> reply = replies.get(part.request().target().partition());
        switch (reply) {
            case Reply.Value<T> found -> onValue.accept(part, found.value());
            case Reply.Refused<T> refused -> part.copy().onPartitionError(part.request(), refused.reason());
            case Reply.OutOfRange<T> _ -> part.copy().onOutOfRange(part.request());
            case null, default -> part.copy().end(part.request()); // a source that throttles omits partitions
        }
    }

    private static String reason(Throwable failure) {
        return Waiting.faultOf(failure, "").message();
    }

    private void disconnect() {
        if (reader != null) {
            reader.close();
            reader = null;
        }
        copies.forEach(PartitionCopy::restart);
        busyBrokers.clear();
        isLocating = false;
        isReaderBroken = false;
    }

    @Override
    public void close() {
        disconnect();
        throttle.release();
    }
}
