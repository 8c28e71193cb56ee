package io.millrace.replication.extent;

import static io.millrace.replication.ShardRig.P0;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.replication.DiskReplica;
import io.millrace.replication.ShardRig;
import io.millrace.replication.TestBatches;
import io.millrace.replication.VerificationState;
import io.millrace.replication.VerificationState.Stage;
import io.millrace.replication.checkpoint.CheckpointDownload;
import io.millrace.replication.checkpoint.CheckpointInstall;
import io.millrace.replication.checkpoint.LeasedSource;
import io.millrace.replication.checkpoint.NoRaft;
import io.millrace.replication.checkpoint.ReplicaPaths;
import io.millrace.replication.extent.ReplicaVerification.Request;
import io.millrace.replication.local.LocalReplicatedLog;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.StorageException;
import io.millrace.storage.clean.Pace;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import io.millrace.storage.index.PartitionIndexes;
import io.millrace.storage.log.SegmentName;
import io.millrace.testing.DiskUse;
import io.millrace.testing.ManualTime;
import io.millrace.time.Time;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A replica on the disk is read and repaired to the end. The test takes the place of the other replicas. */
class ReplicaVerificationTest {
    private static final Set<Integer> PLACEMENT = Set.of(1, 2, 4);
    private static final Request MOVE = new Request(PLACEMENT, Set.of(2, 3), 0);

    @TempDir
    Path directory;

    private final ManualTime time = new ManualTime();
    private final Map<List<Long>, ByteBuffer> intact = new HashMap<>();
    private DiskReplica replica;

    @BeforeEach
    void open() {
        replica = new DiskReplica(directory.resolve("a"), "b1-1", Time.of(time, time), time);
        drive();
    }

    @AfterEach
    void close() {
        replica.close();
    }

    private void drive() {
        replica.shard.start(LocalReplicatedLog.open(replica.log, replica.shard.machine()));
    }

    private StoredExtents stored() {
        return replica.shard.stored();
    }

    private ReplicaVerification verification() {
        return stored().verification();
    }

    private long soon() {
        return time.getAsLong() + TimeUnit.SECONDS.toNanos(30);
    }

    /** Writes one extent to each partition in each round, and returns all extents. */
    private List<ExtentRow> fill(int partitions, int rounds, int valueBytes) {
        List<PartitionId> ids = IntStream.range(0, partitions)
                .mapToObj(number -> new PartitionId(ShardRig.TOPIC, number))
                .toList();
        ShardRig.get(replica.shard.execute(
                new ShardCommand.CreatePartitions(ids.stream()
                        .map(id -> new ShardCommand.NewPartition(id, 0, 0))
                        .toList()),
                soon()));
        for (int round = 0; round < rounds; round++) {
            ids.stream()
                    .map(id -> replica.shard.append(id, TestBatches.plain("x".repeat(valueBytes)), soon()))
                    .toList()
                    .forEach(ShardRig::get);
        }
        try (PartitionIndex.View view = replica.index.view()) {
            List<ExtentRow> rows = new ArrayList<>();
            for (Integer partition = ExtentRows.nextPartition(view, null);
                    partition != null;
                    partition = ExtentRows.nextPartition(view, partition)) {
                ExtentRows.scan(view, partition, 0, row -> row.file() <= 3 && rows.add(row));
            }
            rows.forEach(row -> intact.put(
                    key(row), stored().bytes(row.partition(), row.baseOffset(), row.lastOffset(), row.length())));
            return rows;
        }
    }

    private static List<Long> key(ExtentRow row) {
        return List.of((long) row.partition(), row.baseOffset());
    }

    private static void flip(Path file, long position) throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.seek(position);
            int old = open.read();
            open.seek(position);
            open.write(old ^ 1);
        }
    }

    private void flip(ExtentRow row) throws IOException {
        flip(replica.paths.log().resolve(SegmentName.of(row.file())), row.position() + row.length() - 1L);
    }

    private void truncateFirstFileWhileStopped() throws IOException {
        replica.closeFiles();
        try (RandomAccessFile open = new RandomAccessFile(
                replica.paths.log().resolve(SegmentName.of(0)).toFile(), "rw")) {
            open.setLength(10_000);
        }
        replica.open();
        drive();
    }

    /** Reads as far as possible, seven extents at a time, and returns how many were read. */
    private int read() {
        AtomicInteger total = new AtomicInteger();
        AtomicInteger left = new AtomicInteger();
        do {
            left.set(7);
        } while (verification()
                .step(bytes -> left.getAndDecrement() > 0 && total.incrementAndGet() > 0, time.getAsLong()));
        return total.get();
    }

    private void repair() {
        Map<DamagedExtent, ByteBuffer> fetched = new HashMap<>();
        stored().damagedStill().forEach(extent -> fetched.put(extent, intact.get(key(extent.row()))));
        assertThat(stored().refill(fetched)).isPositive();
    }

    private Stage stage() {
        return verification().state().stage();
    }

    @Test
    void aMoveIsVerifiedWhenAllDataIsReadAndItsRepairsAreDurable() throws IOException {
        List<ExtentRow> rows = fill(2, 10, 100);
        flip(rows.get(15));
        assertThat(read()).isZero();

        verification().request(MOVE, time.getAsLong());
        assertThat(stage()).isEqualTo(Stage.READING);
        assertThat(read()).isEqualTo(rows.size());
        assertThat(stage()).isEqualTo(Stage.REPAIRING);
        stored().known().notRepaired(stored().damaged().get(0), true);
        assertThat(stage()).isEqualTo(Stage.UNREPAIRABLE);

        repair();
        assertThat(stage()).as("before the index is flushed").isEqualTo(Stage.REPAIRING);
        assertThat(read()).isZero();
        assertThat(verification().state()).isEqualTo(new VerificationState(PLACEMENT, Stage.DONE, true));
    }

    @Test
    void aResultCountsOnlyWhileItsMoveRenewsTheRequest() {
        int extents = fill(1, 3, 100).size();
        long now = time.getAsLong();
        verification().request(MOVE, now);
        assertThat(read()).isEqualTo(extents);

        verification().request(MOVE, now + ReplicaVerification.LEASE_NANOS);
        assertThat(verification().step(bytes -> true, now + 2 * ReplicaVerification.LEASE_NANOS))
                .isFalse();
        assertThat(verification().state().placement()).isEqualTo(PLACEMENT);
        verification().step(bytes -> true, now + 3 * ReplicaVerification.LEASE_NANOS);
        assertThat(verification().state().placement()).isEmpty();

        verification().request(MOVE, now);
        assertThat(read()).isEqualTo(extents);
    }

    @Test
    void aReplicaThatCatchesUpIsReadWhenItHasTheLeadersEntries() {
        fill(1, 3, 100);
        long next = replica.index.applied().raftIndex() + 1;
        verification().request(new Request(PLACEMENT, Set.of(), next), time.getAsLong());
        assertThat(read()).isZero();
        assertThat(stage()).isEqualTo(Stage.READING);

        ShardRig.get(replica.shard.append(P0, TestBatches.plain("last"), soon()));
        assertThat(read()).isEqualTo(4);
        assertThat(stage()).isEqualTo(Stage.DONE);
    }

    @Test
    void theRepairOfOneExtentStartsTheSearchForMore() throws IOException {
        List<ExtentRow> rows = fill(2, 3, 100);
        flip(rows.get(0));
        flip(rows.get(5));
        stored().scan(stored().partitions().get(0), bytes -> true);
        repair();

        read();
        assertThat(stored().damaged()).extracting(DamagedExtent::row).containsExactly(rows.get(5));
    }

    @Test
    void moreDamageThanTheListHoldsIsRepairedAndTheReplicaCanThenBeCopied() throws IOException {
        fill(500, 22, 1);
        truncateFirstFileWhileStopped();
        assertThat(stored().damagedCount()).as("before anything was read").isPositive();

        read();
        assertThat(stored().damaged()).hasSize(DamagedExtents.LIMIT);
        repair();
        assertThat(stored().damagedCount()).as("damage that is not listed yet").isPositive();
        read();
        repair();
        read();
        assertThat(verification().isVerified()).isTrue();
        assertThat(stored().damagedCount()).isZero();

        ReplicaPaths copy = new ReplicaPaths(directory.resolve("copy"));
        try (LeasedSource source = new LeasedSource(replica.checkpoints)) {
            new CheckpointDownload(DiskReplica.SHARD, copy, 0, DiskFiles.direct(), Pace.UNBOUNDED).run(source);
        }
        new CheckpointInstall(copy, new NoRaft(), DiskFiles.direct()).install(-1);
        replica.close();
        replica = new DiskReplica(copy.directory(), "b2-2", Time.of(time, time), time);
        drive();
        verification().ensureRead();
        assertThat(read()).isEqualTo(intact.size());
        assertThat(verification().isVerified()).isTrue();
    }

    @Test
    void damageThatAnotherReplicaMeetsInItsCatchUpIsRepairedOnce() throws IOException {
        List<ExtentRow> rows = fill(2, 10, 100);
        flip(rows.get(15));
        assertThat(read()).isZero();

        replica.shard.machine().onDamagedPayload(7);
        assertThat(stored().damagedCount()).isOne();
        assertThat(read()).isEqualTo(rows.size());
        assertThat(stored().damaged()).extracting(DamagedExtent::row).containsExactly(rows.get(15));
        repair();
        read();

        replica.shard.machine().onDamagedPayload(7);
        assertThat(read()).as("after a retry of the other replica").isZero();
        assertThat(verification().isVerified()).isTrue();
    }

    @Test
    void aFileThatACopyCannotReadIsVerified() throws IOException {
        fill(1, 15, 100_000);
        assertThat(read()).isZero();
        ReplicaPaths copy = new ReplicaPaths(directory.resolve("copy"));
        try (LeasedSource source = new LeasedSource(replica.checkpoints)) {
            try (RandomAccessFile open = new RandomAccessFile(
                    replica.paths.log().resolve(SegmentName.of(0)).toFile(), "rw")) {
                open.setLength(10_000);
            }
            var download = new CheckpointDownload(DiskReplica.SHARD, copy, 0, DiskFiles.direct(), Pace.UNBOUNDED);
            assertThatThrownBy(() -> download.run(source)).hasMessageContaining("is truncated");
        }

        assertThat(read()).isPositive();
        assertThat(stored().damaged()).isNotEmpty();
    }

    @Test
    void anOlderFileThatWasTruncatedIsFoundWithoutARead() throws IOException {
        assertThat(fill(1, 15, 100_000)).anyMatch(row -> row.file() > 0);
        truncateFirstFileWhileStopped();

        read();
        assertThat(stored().damaged()).isNotEmpty();
    }

    @Test
    void aDamagedIndexFailsTheVerification() throws IOException {
        fill(50, 4, 1);
        read();
        damageIndex();

        verification().request(MOVE, time.getAsLong());
        assertThatTheIndexFails();
    }

    @Test
    void aReadThatFindsACorruptIndexStartsAVerification() throws IOException {
        fill(50, 4, 1);
        assertThat(verification().step(bytes -> false, time.getAsLong())).isFalse();
        damageIndex();

        try (PartitionIndex.View view = replica.index.view()) {
            assertThatThrownBy(() -> PartitionIndexes.count(view)).isInstanceOf(StorageException.class);
        }
        assertThatTheIndexFails();
    }

    private void damageIndex() throws IOException {
        replica.index.flush();
        Path table = DiskUse.files(
                        replica.paths.index(), file -> file.toString().endsWith(".sst"))
                .stream()
                .max(Comparator.comparingLong(file -> file.toFile().length()))
                .orElseThrow();
        assertThat(Files.size(table)).isGreaterThan(1_000);
        flip(table, 100);
    }

    private void assertThatTheIndexFails() {
        assertThatThrownBy(() -> verification().step(bytes -> false, time.getAsLong()))
                .cause()
                .hasMessageStartingWith("Failed to verify the index")
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.CORRUPT));
        assertThat(stage()).isEqualTo(Stage.CORRUPT_INDEX);
        assertThat(verification().state().hasFoundDamage()).isTrue();
    }
}
