package io.millrace.replication;

import static io.millrace.replication.ShardRig.P0;
import static io.millrace.replication.ShardRig.P1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.error.FaultException;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.replay.RemovalAccount;
import io.millrace.replication.apply.ShardMachine;
import io.millrace.replication.clean.Compaction;
import io.millrace.replication.extent.DamagedExtent;
import io.millrace.replication.local.LocalReplicatedLog;
import io.millrace.replication.read.PartitionReader;
import io.millrace.replication.read.PlannedRead;
import io.millrace.replication.read.ReadPlan;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.shard.StoredBatches;
import io.millrace.replication.state.MessageIds;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.Retention;
import io.millrace.replication.state.ShardCommand;
import io.millrace.storage.Extent;
import io.millrace.storage.LentBytes;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.ShardLog;
import io.millrace.storage.StorageException;
import io.millrace.storage.clean.Pace;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.testing.Seeds;
import io.millrace.time.Time;
import java.io.ByteArrayOutputStream;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Reads at the end of a partition do not use the index, and return what the index would. */
class TailReadTest {
    private static final int ANY = Integer.MAX_VALUE;
    private static final PartitionId OTHER = new PartitionId(new UUID(2, 2), 0);
    private static final List<PartitionId> ALL = List.of(P0, P1, OTHER);
    private static final UUID GROUP = new UUID(3, 3);

    @TempDir
    Path directory;

    @Seeds(3)
    void memoryAgreesWithTheIndex(long seed) {
        try (ShardRig rig = new ShardRig(directory.resolve(Long.toString(seed)), 64 << 10, DiskFiles.buffered())
                .withPartitions(P0, P1, OTHER)) {
            Model model = new Model(rig, new SplittableRandom(seed));
            for (int step = 0; step < 200; step++) {
                model.change();
                model.compare();
            }
            assertThat(model.readsFromMemory).isGreaterThan(20);
            assertThat(model.readsWithUpcomingExtents).isGreaterThan(20);
        }
    }

    /** Changes a shard at random, and compares its reads with those of a reader that has no rows in memory. */
    private static final class Model {
        private final ShardRig rig;
        private final SplittableRandom random;
        private final PartitionReader indexed;
        private final Map<Shard.Revision, ByteBuffer> readEarlier = new HashMap<>();
        private final Map<PartitionId, Long> replayed = new HashMap<>();
        private int readsFromMemory;
        private int readsWithUpcomingExtents;

        Model(ShardRig rig, SplittableRandom random) {
            this.rig = rig;
            this.random = random;
            Retention retention =
                    random.nextBoolean() ? Retention.FOREVER : new Retention(60_000, Retention.UNLIMITED, 0, 0);
            rig.shard.starts().limitBy(topic -> retention);
            Shard empty = new Shard(
                    0,
                    rig.shardLog,
                    new MemoryPartitionIndex(),
                    ShardRig.UNPACED,
                    Time.of(rig.time, rig.time),
                    rig.time,
                    ShardListener.NONE);
            this.indexed = new PartitionReader(
                    rig.index,
                    empty.table(),
                    ((ShardMachine) empty.machine()).newest(),
                    ((ShardMachine) empty.machine()).upcoming(),
                    rig.shard.starts(),
                    rig.shardLog,
                    empty.stored().known(),
                    empty.blockLoader());
        }

        void change() {
            PartitionId id = ALL.get(random.nextInt(ALL.size()));
            Partition partition = stored(rig, id);
            long offset = nearEnd(partition);
            switch (random.nextInt(24)) {
                case 0 -> rig.execute(new ShardCommand.TrimPartition(id, offset));
                case 1 ->
                    new Compaction(
                                    rig.shard.batches(),
                                    id,
                                    new Compaction.Rules(0, 1_000, 0, true),
                                    100,
                                    Pace.UNBOUNDED)
                            .run(rig.time.millis());
                case 2 -> erase(id, offset);
                case 3 -> repair(id, offset);
                case 4 -> {
                    rig.shard.files().checkpoint();
                    rig.shard.files().rewrite(0, Pace.UNBOUNDED);
                    rig.shard.files().checkpoint();
                }
                case 5 -> {
                    rig.execute(new ShardCommand.DropPartitions(OTHER.topic(), random.nextInt(1, 20)));
                    rig.withPartitions(OTHER);
                }
                case 6 -> rig.local().bumpTerm();
                case 7 -> rig.time.advance(Duration.ofMillis(random.nextInt(30_000)));
                case 8 -> {
                    rig.execute(new ShardCommand.InitPosition(partition.handle(), GROUP, partition.logEnd()));
                    rig.execute(new ShardCommand.ClaimPosition(
                            partition.handle(), GROUP, new UUID(4, random.nextInt(3)), 0));
                }
                case 9 -> rig.execute(new ShardCommand.DropGroup(GROUP));
                default -> append(id);
            }
        }

        private long nearEnd(Partition partition) {
            return Math.max(partition.logStart(), partition.logEnd() - random.nextInt(12));
        }

        private void append(PartitionId id) {
            List<CompletableFuture<Appended>> appends = new ArrayList<>();
            for (int batches = random.nextInt(1, 4); batches > 0; batches--) {
                BatchBuilder builder = new BatchBuilder(256);
                int count = random.nextInt(1, 4);
                for (int i = 0; i < count; i++) {
                    byte[] value = new byte[random.nextInt(1_000)];
                    random.nextBytes(value);
                    builder.append(rig.time.millis(), new byte[] {(byte) random.nextInt(8)}, value);
                }
                ByteBuffer batch = builder.build(Compression.NONE);
                long[] digests = random.longs(2L * count).toArray();
                MessageIds facts = random.nextInt(4) == 0 ? new MessageIds(60_000_000, digests) : null;
                appends.add(rig.shard.append(new NewBatch(id, batch, NewBatch.ANY_END, facts, false), rig.soon()));
            }
            appends.forEach(ShardRig::get);
        }

        private void erase(PartitionId id, long offset) {
            StoredBatches.Stored extent = rig.shard.batches().next(id, offset, Long.MAX_VALUE);
            if (extent != null) {
                assertThat(rig.shard.batches().replace(id, List.of(extent.row()), null, RemovalAccount.NONE))
                        .isTrue();
                rig.execute(new ShardCommand.OrderErasure());
            }
        }

        private void repair(PartitionId id, long offset) {
            StoredBatches.Stored extent = rig.shard.batches().next(id, offset, Long.MAX_VALUE);
            if (extent != null) {
                DamagedExtent damaged = new DamagedExtent(id, extent.row(), offset, offset + 1, 0, "test");
                assertThat(rig.shard.stored().refill(Map.of(damaged, extent.batches())))
                        .isOne();
                assertThat(rig.shard.readInMemory(id, extent.row().baseOffset(), ANY, ANY, Isolation.STORED))
                        .as("the old location is not read any more")
                        .isNull();
            }
        }

        void compare() {
            for (PartitionId id : ALL) {
                compareOwner(id);
                compareRevision(id);
                continueReplay(id);
                for (int i = 0; i < 4; i++) {
                    long offset = stored(rig, id).logEnd() + 1 - random.nextInt(16);
                    int maxBytes = random.nextBoolean() ? ANY : random.nextInt(4_000);
                    Object within = outcome(() -> indexed.read(id, offset, maxBytes, false, Isolation.STORED));
                    assertThat(outcome(() -> rig.shard.readWithin(id, offset, maxBytes, Isolation.STORED)))
                            .isEqualTo(within);
                    if (within instanceof ReadBatches read && read.batches().hasRemaining()) {
                        var options = new ReadPlan.Options(Isolation.STORED, true, ANY);
                        var planned = (PlannedRead) rig.shard.plan(id, offset, maxBytes, options, ByteBuffer::allocate);
                        PlannedRead.load(List.of(planned));
                        assertThat(planned.finish()).isEqualTo(read);
                    }
                    assertThat(outcome(() -> rig.shard.read(id, offset, maxBytes)))
                            .isEqualTo(outcome(() -> indexed.read(id, offset, maxBytes, true, Isolation.STORED)));
                    ReadBatches inMemory = rig.shard.readInMemory(id, offset, maxBytes, ANY, Isolation.STORED);
                    if (inMemory != null) {
                        assertThat(inMemory).isEqualTo(within);
                        readsFromMemory += inMemory.batches().hasRemaining() ? 1 : 0;
                    }
                }
            }
        }

        /** Reads a batch or two further, and begins again at the end. */
        private void continueReplay(PartitionId id) {
            Partition partition = rig.shard.starts().readable(stored(rig, id));
            long offset = replayed.getOrDefault(id, 0L);
            if (offset < partition.logStart() || offset >= partition.logEnd()) {
                offset = partition.logStart();
            }
            ReadBatches read = indexed.read(id, offset, 3_200, false, Isolation.STORED);
            replayed.put(id, read.nextOffset());
            if (read.batches().hasRemaining()) {
                var known = ((ShardMachine) rig.shard.machine()).upcoming().get(partition, offset);
                if (known != null) {
                    assertThat(rowsOf(partition)).containsSequence(known.rows());
                    readsWithUpcomingExtents++;
                }
                var options = new ReadPlan.Options(Isolation.STORED, true, ANY);
                var planned = (PlannedRead) rig.shard.plan(id, offset, 3_200, options, ByteBuffer::allocate);
                PlannedRead.load(List.of(planned));
                assertThat(planned.finish()).isEqualTo(read);
            }
        }

        private List<ExtentRow> rowsOf(Partition partition) {
            List<ExtentRow> rows = new ArrayList<>();
            try (PartitionIndex.View view = rig.index.view()) {
                ExtentRows.scan(view, partition.handle(), 0, rows::add);
            }
            return rows;
        }

        /** A read ahead relies on this: within a revision, no erasure or compaction changes a batch. */
        private void compareRevision(PartitionId id) {
            ByteArrayOutputStream all = new ByteArrayOutputStream();
            try (PartitionIndex.View view = rig.index.view()) {
                ExtentRows.scan(view, stored(rig, id).handle(), 0, row -> {
                    ByteBuffer bytes = ByteBuffer.allocate(row.length());
                    rig.shardLog.read(row.extent(), 0, bytes);
                    all.writeBytes(bytes.array());
                    return true;
                });
            }
            ByteBuffer now = ByteBuffer.wrap(all.toByteArray());
            ByteBuffer before = readEarlier.put(rig.shard.revision(id), now);
            if (before != null) {
                assertThat(now.slice(0, Math.min(now.limit(), before.limit()))).isEqualTo(before);
            }
        }

        private void compareOwner(PartitionId id) {
            Position position = rig.shard.groups().position(id, GROUP);
            for (long epoch = 0; epoch < 5; epoch++) {
                assertThat(rig.shard.confirmsOwner(id, GROUP, epoch))
                        .isEqualTo(position != null && position.ownerEpoch() == epoch);
            }
        }

        private static Object outcome(Supplier<ReadBatches> read) {
            try {
                return read.get();
            } catch (FaultException e) {
                return e.fault();
            }
        }
    }

    private static Partition stored(ShardRig rig, PartitionId id) {
        return Objects.requireNonNull(rig.shard.table().get(id));
    }

    @Test
    void aPartitionThatIsCreatedAgainHasItsOwnLogStart() {
        try (ShardRig rig = new ShardRig(directory).withPartitions(P0)) {
            rig.shard.starts().limitBy(topic -> new Retention(60_000, Retention.UNLIMITED, 0, 0));
            rig.appended(P0, TestBatches.plain("expires"));
            rig.time.advance(Duration.ofMinutes(2));
            rig.appended(P0, TestBatches.plain("stays"));
            assertThat(rig.shard.read(P0, 1, ANY).status().logStart()).isOne();

            rig.execute(new ShardCommand.DropPartitions(P0.topic()));
            rig.withPartitions(P0).appended(P0, TestBatches.plain("new"));

            assertThat(rig.values(P0)).containsExactly("new");
        }
    }

    @Test
    void aReadAtTheEndNeedsNoIndex() {
        ShardRig rig = new ShardRig(directory).withPartitions(P0, P1);
        try {
            rig.appended(P0, TestBatches.plain("begins the epoch"));
            rig.appended(P0, TestBatches.plain("a", "b"));
            rig.index.close();

            assertThat(rig.records(P0, 2, 1_000)).hasSize(1);
            assertThat(rig.shard.read(P0, 3, 1_000).nextOffset()).isEqualTo(3);
            assertThat(rig.shard.read(P1, 0, 1_000).nextOffset()).isZero();
        } finally {
            assertThatThrownBy(rig.shard::close).isInstanceOf(StorageException.class); // it cannot flush the index
            rig.shardLog.close();
        }
    }

    @Test
    void aReadInMemoryIsSmallAndNeverUsesTheDisk() {
        try (ShardRig rig = new ShardRig(directory).withPartitions(P0, P1)) {
            rig.appended(P0, TestBatches.plain("begins the epoch"));
            rig.appended(P0, TestBatches.ofBytes(1_000));
            assertThat(rig.shard.readInMemory(P0, 1, ANY, 2_000, Isolation.STORED))
                    .isNotNull();
            assertThat(rig.shard.readInMemory(P0, 1, ANY, 1_000, Isolation.STORED))
                    .isNull();

            for (int i = 0; i < 6; i++) {
                rig.appended(P1, TestBatches.ofBytes(100_000)); // more than the tail holds
            }

            assertThat(rig.shard.readInMemory(P0, 1, ANY, ANY, Isolation.STORED))
                    .isNull();
            assertThat(rig.records(P0, 1, ANY)).hasSize(1);
        }
    }

    @Test
    void aReadInMemoryVerifiesTheBatches() {
        AtomicBoolean isDamaged = new AtomicBoolean();
        try (ShardRig rig = new ShardRig(
                        directory,
                        ShardRig.UNPACED,
                        made -> made.local(LocalReplicatedLog.Hook.NONE),
                        log -> damaging(log, isDamaged))
                .withPartitions(P0)) {
            rig.appended(P0, TestBatches.plain("begins the epoch"));
            rig.appended(P0, TestBatches.plain("a"));
            assertThat(rig.shard.readInMemory(P0, 1, ANY, ANY, Isolation.STORED))
                    .isNotNull();

            isDamaged.set(true);

            assertThat(rig.shard.readInMemory(P0, 1, ANY, ANY, Isolation.STORED))
                    .isNull();
        }
    }

    /** Returns a log that lends bytes whose last one is wrong. */
    private static ShardLog damaging(ShardLog log, AtomicBoolean isDamaged) {
        return (ShardLog) Proxy.newProxyInstance(
                ShardLog.class.getClassLoader(), new Class<?>[] {ShardLog.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("lend") && isDamaged.get()) {
                        Extent extent = (Extent) arguments[0];
                        ByteBuffer bytes = ByteBuffer.allocate(extent.length());
                        log.read(extent, 0, bytes);
                        bytes.put(extent.length() - 1, (byte) ~bytes.get(extent.length() - 1));
                        return new LentBytes(List.of(bytes.flip()), () -> {});
                    }
                    if (method.getName().equals("copyFromMemory")) {
                        return InvocationHandler.invokeDefault(proxy, method, arguments);
                    }
                    try {
                        return method.invoke(log, arguments);
                    } catch (InvocationTargetException e) {
                        throw e.getCause();
                    }
                });
    }
}
