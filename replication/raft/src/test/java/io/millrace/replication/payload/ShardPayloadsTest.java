package io.millrace.replication.payload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.replication.peer.payload.PayloadId;
import io.millrace.replication.peer.payload.ReceivedPayload;
import io.millrace.replication.ratis.FileShardLog;
import io.millrace.storage.Checksums;
import io.millrace.storage.Extent;
import io.millrace.storage.LogPosition;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.file.FaultyFileOps;
import io.millrace.storage.log.LogConfig;
import io.millrace.storage.log.SegmentedShardLog;
import io.millrace.storage.log.ShardLogs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShardPayloadsTest {
    private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

    private record Received(PayloadId id, int crc, ByteBuffer payload) implements ReceivedPayload {
        @Override
        public ByteBuffer bytes() {
            return payload.duplicate();
        }

        @Override
        public void close() {}
    }

    /** The watchdog of the disk asks for it: what waits for a payload is not held up by the disk. */
    @Test
    void saysWhetherAPayloadHoldsUpTheLog(@TempDir Path directory) throws Exception {
        ByteBuffer bytes = ByteBuffer.wrap(new byte[100]);
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate());
        try (SegmentedShardLog log = ShardLogs.open(
                directory,
                LogConfig.DEFAULT,
                DiskFiles.direct(),
                (what, cause) -> {
                    throw new AssertionError(what, cause);
                },
                LogPosition.START)) {
            ShardPayloads payloads = new ShardPayloads(1, log, (term, index) -> null, System::nanoTime);
            assertThat(payloads.isHeldUp()).isFalse();

            PayloadId first = new PayloadId(1, 3, 7);
            CompletableFuture<Void> written = payloads.expect(first, 100, (int) crc.getValue(), true, 100 * SECOND);
            assertThat(payloads.isHeldUp()).as("no flush needs it yet").isFalse();
            FutureTask<Void> flush = blockedFlush(payloads, 7);
            assertThat(payloads.isHeldUp()).isTrue();

            payloads.arrived(new Received(first, (int) crc.getValue(), bytes), false, 103 * SECOND);
            assertThat(written).isCompleted();
            flush.get(20, TimeUnit.SECONDS);
            assertThat(payloads.isHeldUp()).isFalse();
        }
    }

    private static final ByteBuffer BYTES =
            ByteBuffer.wrap(new byte[] {1, 2, 3, 4}).asReadOnlyBuffer();
    private static final int CRC = Checksums.crc32c(BYTES.duplicate());

    private static PayloadId id(long raftIndex) {
        return new PayloadId(1, 3, raftIndex);
    }

    private static ShardPayloads payloads(FileShardLog log) {
        return new ShardPayloads(1, log, (term, index) -> null, System::nanoTime);
    }

    /** Starts a flush on another thread, and returns when that waits for a payload. */
    private static FutureTask<Void> blockedFlush(ShardPayloads payloads, long raftIndex) {
        FutureTask<Void> flush =
                new FutureTask<>(() -> payloads.flush(raftIndex).get());
        Thread writer = new Thread(flush);
        writer.start();
        await().until(() -> writer.getState() == Thread.State.TIMED_WAITING);
        return flush;
    }

    @Test
    void anAttachedPayloadWithAWrongChecksumIsReplacedByAPulledOne(@TempDir Path directory) {
        try (FileShardLog log = FileShardLog.open(directory.resolve("frames"))) {
            ShardPayloads payloads = payloads(log);
            ByteBuffer damaged = ByteBuffer.wrap(new byte[] {1, 2, 3, 5});
            payloads.attached(AttachedPayload.of(id(7), damaged), 0);
            CompletableFuture<Void> written = payloads.expect(id(7), 4, CRC, false, 0);
            assertThat(written).isNotDone();
            assertThat(log.find(3, 7)).isNull();

            payloads.arrived(new Received(id(7), CRC, BYTES), true, 0);
            assertThat(written).isCompleted();
        }
    }

    @Test
    void aPayloadThatCannotBeReadForAPeerIsReported() {
        FaultyFileOps disk = new FaultyFileOps();
        Path directory = Path.of("/log");
        Extent stored;
        try (var log = ShardLogs.open(directory, LogConfig.DEFAULT, disk, (what, cause) -> {}, LogPosition.START)) {
            stored = log.append(3, 7, CRC, List.of(BYTES.duplicate()));
            log.flush();
        }
        try (var log = ShardLogs.open(directory, LogConfig.DEFAULT, disk, (what, cause) -> {}, LogPosition.START)) {
            ShardPayloads payloads = new ShardPayloads(1, log, (term, index) -> stored, System::nanoTime);
            List<Long> damaged = new ArrayList<>();
            payloads.whenDamaged(damaged::add);
            assertThat(payloads.copy(id(7), ByteBuffer.allocate(4))).isTrue();

            disk.failNth(FaultyFileOps.Operation.READ, 1);
            assertThat(payloads.copy(id(7), ByteBuffer.allocate(4))).isFalse();

            assertThat(damaged).containsExactly(7L);
        }
    }

    @Test
    void theOldestEarlyPayloadIsDiscardedAtTheLimit(@TempDir Path directory) {
        try (FileShardLog log = FileShardLog.open(directory.resolve("frames"))) {
            ShardPayloads payloads = payloads(log);
            ByteBuffer bytes = ByteBuffer.allocate(4 << 20);
            payloads.limitEarlyBytes(3L * bytes.capacity());

            for (int index = 1; index <= 4; index++) {
                payloads.arrived(new Received(id(index), CRC, bytes), false, 0);
            }

            assertThat(payloads.lengthOf(id(1))).isEqualTo(-1);
            assertThat(payloads.lengthOf(id(2))).isEqualTo(bytes.capacity());
        }
    }

    @Test
    void aReplicaThatCatchesUpDoesNotWaitForPushes(@TempDir Path directory) {
        try (FileShardLog log = FileShardLog.open(directory.resolve("frames"))) {
            record Members(int leader, Set<Integer> others) implements ShardMembers {}
            ShardPayloads payloads = payloads(log);
            payloads.members(new Members(2, Set.of(2)));
            var _ = List.of(
                    payloads.expect(id(7), 4, CRC, true, 0),
                    payloads.expect(id(8), 4, CRC, true, 0),
                    payloads.expect(id(9), 4, CRC, true, 0));

            payloads.arrived(new Received(id(7), CRC, BYTES), /* isPulled= */ false, 0);
            assertThat(payloads.pulls(Set.of(2), leader -> true, SECOND / 2)).isEmpty();

            payloads.arrived(new Received(id(8), CRC, BYTES), /* isPulled= */ true, 0);
            assertThat(payloads.pulls(Set.of(2), leader -> true, SECOND / 2))
                    .extracting(ShardPayloads.Pull::id)
                    .containsExactly(id(9));
        }
    }

    @Test
    void aFlushWaitsForEveryPayloadUpToItsEntry(@TempDir Path directory) throws Exception {
        try (FileShardLog log = FileShardLog.open(directory.resolve("frames"))) {
            ShardPayloads payloads = payloads(log);
            payloads.attached(AttachedPayload.of(id(8), BYTES), 0);
            var _ = List.of(payloads.expect(id(7), 4, CRC, true, 0), payloads.expect(id(8), 4, CRC, false, 0));
            assertThat(payloads.flush(6)).isCompleted();
            FutureTask<Void> flush = blockedFlush(payloads, 8);

            // The truncation ends the wait for entry 8, but not that for entry 7.
            payloads.truncate(8);
            assertThatThrownBy(() -> flush.get(100, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
            payloads.arrived(new Received(id(7), CRC, BYTES), true, 0);
            flush.get(20, TimeUnit.SECONDS);
            assertThat(log.find(3, 7)).isNotNull();
        }
    }

    @Test
    void aFlushWaitsLongEnoughForOtherReplicasToBeReopenedFirst(@TempDir Path directory) {
        try (FileShardLog log = FileShardLog.open(directory.resolve("frames"))) {
            AtomicLong nanos = new AtomicLong();
            ShardPayloads payloads = new ShardPayloads(1, log, (term, index) -> null, nanos::get);
            var _ = payloads.expect(id(7), 4, CRC, true, 0);
            FutureTask<Void> flush = blockedFlush(payloads, 7);

            nanos.set(TimeUnit.MINUTES.toNanos(5));
            assertThatThrownBy(() -> flush.get(300, TimeUnit.MILLISECONDS)).isInstanceOf(TimeoutException.class);
            nanos.set(TimeUnit.MINUTES.toNanos(11));
            assertThatThrownBy(() -> flush.get(20, TimeUnit.SECONDS)).hasMessageContaining("timed out waiting");
        }
    }

    @Test
    void noFlushSucceedsAfterClosingHasAbandonedAPayload(@TempDir Path directory) {
        try (FileShardLog log = FileShardLog.open(directory.resolve("frames"))) {
            ShardPayloads payloads = payloads(log);
            var _ = payloads.expect(id(7), 4, CRC, true, 0);
            FutureTask<Void> flush = blockedFlush(payloads, 7);
            payloads.close();
            assertThatThrownBy(() -> flush.get(20, TimeUnit.SECONDS)).hasCauseInstanceOf(IOException.class);
            assertThatThrownBy(() -> payloads.flush(7)).isInstanceOf(IOException.class);
        }
    }

    @Test
    void noFlushSucceedsForAnEntryThatArrivedAfterClosing(@TempDir Path directory) throws IOException {
        try (FileShardLog log = FileShardLog.open(directory.resolve("frames"))) {
            ShardPayloads payloads = payloads(log);
            payloads.close();
            assertThat(payloads.flush(6)).isCompleted();
            assertThat(payloads.expect(id(7), 4, CRC, false, 0)).isCompletedExceptionally();
            assertThatThrownBy(() -> payloads.flush(7)).isInstanceOf(IOException.class);
        }
    }
}
