package io.millrace.broker.produce;

import com.google.protobuf.ByteString;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.produce.PlainRecords.Plain;
import io.millrace.broker.produce.SplitCluster.Fate;
import io.millrace.broker.produce.SplitCluster.Written;
import io.millrace.replay.Bookmarks;
import io.millrace.replay.Bound;
import io.millrace.replay.ReplayPlan;
import io.millrace.replay.Span;
import io.millrace.replay.Splits;
import io.millrace.replication.state.Producer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A topic grows several times while producers with outdated metadata write to it. Requests are delayed, repeated and lost,
 * reconcilers crash, partitions move, and the topic is restored. Each reader must get every acknowledged record once, and
 * the records of a key in order. A failure begins with the name of the invariant.
 */
final class SplitModel {
    private static final int STEPS = 1_500;

    private final Random random;
    private final SplitCluster cluster;
    private final List<Publisher> publishers = new ArrayList<>();
    private final List<Reader> readers;
    /** Batches on their way to a partition. */
    private final List<Runnable> network = new ArrayList<>();

    private final List<Written> acknowledged = new ArrayList<>();
    private final List<Written> transaction = new ArrayList<>();
    private AtomicReference<Fate> transactionFate = new AtomicReference<>(Fate.OPEN);
    private int nextNumber;
    private int nextProducer;

    private SplitModel(long seed) {
        random = new Random(seed);
        cluster = new SplitCluster(random);
        readers = List.of(new Reader(false, false), new Reader(true, false), new Reader(true, true));
        List.of("a", "b").forEach(name -> publishers.add(new Publisher(name)));
    }

    /** Returns the violation that a seed causes; empty: none. */
    static String failure(long seed) {
        try {
            new SplitModel(seed).run();
            return "";
        } catch (AssertionError e) {
            return String.valueOf(e.getMessage());
        }
    }

    private void run() {
        for (int i = 0; i < STEPS; i++) {
            step();
        }
        cluster.settle();
        endTransaction(Fate.COMMITTED);
        while (!network.isEmpty()) {
            network.remove(0).run();
        }
        publishers.forEach(Publisher::finish);
        readers.forEach(Reader::finish);
    }

    private void step() {
        int dice = random.nextInt(1_000);
        int partition = random.nextInt(cluster.topic().partitions().size());
        if (dice < 4) {
            cluster.grow();
        } else if (dice < 5) {
            restore();
        } else if (dice < 10) {
            cluster.crashReconciler();
        } else if (dice < 15) {
            cluster.away.add(partition);
        } else if (dice < 45) {
            cluster.away.clear();
        } else if (dice < 65) {
            endTransaction(random.nextInt(4) == 0 ? Fate.ABORTED : Fate.COMMITTED);
        } else if (dice < 105) {
            writeInTransaction();
        } else if (dice < 230) {
            cluster.reconcile();
        } else if (dice < 380) {
            publishers.get(random.nextInt(publishers.size())).attempt(cluster.anyView());
        } else if (dice < 780) {
            if (!network.isEmpty()) {
                network.remove(random.nextInt(network.size())).run();
            }
        } else {
            readers.get(random.nextInt(readers.size())).step(partition);
        }
    }

    /** A restored partition does not know its producers, so they begin anew. */
    private void restore() {
        network.clear();
        endTransaction(Fate.ABORTED);
        publishers.replaceAll(old -> new Publisher(old.keys));
        cluster.restore();
    }

    private Written record(@Nullable String keys, AtomicReference<Fate> fate) {
        return new Written(keys == null ? null : keys + random.nextInt(12), nextNumber++, fate);
    }

    private void writeInTransaction() {
        Topic view = cluster.anyView();
        Written record = record("t", transactionFate);
        transaction.add(record);
        if (!cluster.append(
                new RecordRouter(view).partition(record.plain(), 0),
                List.of(record),
                null,
                RecordRouter.routedAmong(view, List.of(record.plain())))) {
            endTransaction(Fate.ABORTED);
        }
    }

    private void endTransaction(Fate fate) {
        transactionFate.set(fate);
        if (fate == Fate.COMMITTED) {
            acknowledged.addAll(transaction);
        }
        transaction.clear();
        transactionFate = new AtomicReference<>(Fate.OPEN);
    }

    private static void check(boolean holds, String violation) {
        if (!holds) {
            throw new AssertionError(violation);
        }
    }

    /** Sends one numbered request at a time, and repeats it at any broker until one attempt has succeeded as a whole. */
    private final class Publisher {
        private final String keys;
        private final long id = Producer.FIRST_NAMED + nextProducer++;
        private final List<FirstRouting> brokers = Stream.generate(
                        () -> new FirstRouting((view, request, deadline) -> cluster.stored(view, request)))
                .limit(2)
                .toList();
        private List<Written> pending = List.of();
        private int sequence;

        private Publisher(String keys) {
            this.keys = keys;
        }

        private void attempt(Topic view) {
            if (pending.isEmpty()) {
                sequence++;
                pending = Stream.generate(() ->
                                record(random.nextInt(8) == 0 ? null : keys, new AtomicReference<>(Fate.COMMITTED)))
                        .limit(1 + random.nextInt(6))
                        .toList();
            }
            NumberedRequest request = new NumberedRequest(id, sequence);
            List<Plain> records = pending.stream().map(Written::plain).toList();
            List<Plain> pinned = brokers.get(random.nextInt(brokers.size())).pinned(view, records, request, 0);
            RecordRouter router = new RecordRouter(view);
            Map<Integer, List<Written>> batches = new TreeMap<>();
            for (int i = 0; i < pinned.size(); i++) {
                batches.computeIfAbsent(router.partition(pinned.get(i), sequence), any -> new ArrayList<>())
                        .add(pending.get(i));
            }
            Set<Integer> open = new HashSet<>(batches.keySet());
            batches.forEach((partition, batch) -> network.add(() -> {
                if (cluster.append(partition, batch, request, RecordRouter.routedAmong(view, records))
                        && random.nextInt(8) > 0) {
                    open.remove(partition);
                }
                if (open.isEmpty() && request.sequence() == sequence) {
                    acknowledged.addAll(pending);
                    pending = List.of();
                }
            }));
        }

        private void finish() {
            for (int i = 0; !pending.isEmpty(); i++) {
                check(i < 200, "PROGRESS: a request is refused for ever");
                attempt(cluster.topic());
                while (!network.isEmpty()) {
                    network.remove(0).run();
                }
            }
        }
    }

    /** Follows the topic as a group does, or replays it to its present end again and again from a bookmark. */
    private final class Reader {
        private final boolean isBounded;
        private final boolean readsMirror;
        private final Map<Integer, Long> positions = new HashMap<>();
        /** Where the replay stops in each of its partitions. */
        private final Map<Integer, Long> stops = new HashMap<>();

        private final Map<String, Integer> newest = new HashMap<>();
        private final Set<Integer> seen = new HashSet<>();
        private Splits splits = Splits.NONE;
        private boolean hasLag;

        private Reader(boolean isBounded, boolean readsMirror) {
            this.isBounded = isBounded;
            this.readsMirror = readsMirror;
            this.hasLag = readsMirror;
        }

        private long position(int partition) {
            return positions.getOrDefault(partition, 0L);
        }

        /** Returns the offset of the first open transaction, or how far the mirror has copied. */
        private long end(int partition) {
            List<Written> log = cluster.log(partition);
            int end = (int) position(partition);
            while (end < log.size() && log.get(end).fate().get() != Fate.OPEN && !(hasLag && random.nextInt(6) == 0)) {
                end++;
            }
            return end;
        }

        private void plan() {
            Topic topic = cluster.topic();
            splits = topic.splits();
            List<Span> spans = IntStream.range(0, topic.partitions().size())
                    .mapToObj(number -> new Span(
                            number,
                            Bookmarks.mark(position(number), -1),
                            false,
                            Bookmarks.mark(end(number), -1),
                            isBounded,
                            false))
                    .toList();
            new ReplayPlan(ByteString.EMPTY, spans, List.of())
                    .ordered(topic.name(), splits, isBounded ? Bound.END : null)
                    .spans()
                    .forEach(span -> stops.put(span.partition(), span.stop()));
        }

        private void step(int partition) {
            if (random.nextInt(readsMirror ? 20 : 10) == 0) {
                plan();
            }
            if (!stops.containsKey(partition)
                    || splits.awaited(
                                    partition,
                                    split -> position(split.parent())
                                            >= Math.min(split.offset(), stops.getOrDefault(split.parent(), 0L)))
                            != null) {
                return;
            }
            long end = Math.min(
                    Math.min(end(partition), stops.getOrDefault(partition, 0L)),
                    position(partition) + 1 + random.nextInt(8));
            for (long offset = position(partition); offset < end; offset++) {
                take(cluster.log(partition).get((int) offset));
                positions.put(partition, offset + 1);
            }
        }

        private void take(Written record) {
            if (record.fate().get() == Fate.ABORTED) {
                return;
            }
            check(seen.add(record.number()), "ONCE: " + record + " is stored twice");
            Integer before = record.key() == null ? null : newest.put(record.key(), record.number());
            check(before == null || before < record.number(), "ORDER: " + record + " is read after number " + before);
        }

        private void finish() {
            hasLag = false;
            int count = cluster.topic().partitions().size();
            for (int i = 0;
                    IntStream.range(0, count)
                            .anyMatch(number ->
                                    position(number) < cluster.log(number).size());
                    i++) {
                check(i < 100_000, "PROGRESS: a reader waits for ever");
                step(i % count);
            }
            acknowledged.forEach(record -> check(seen.contains(record.number()), "LOST: " + record));
        }
    }
}
