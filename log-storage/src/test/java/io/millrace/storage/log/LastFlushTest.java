package io.millrace.storage.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.storage.Checksums;
import io.millrace.storage.LogPosition;
import io.millrace.storage.StorageException;
import io.millrace.storage.file.FaultyFileOps;
import io.millrace.storage.file.FaultyFileOps.Operation;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Restarts a log on a file system without direct I/O. */
class LastFlushTest {
    private static final Path DIRECTORY = Path.of("/shard");
    private static final LogConfig CONFIG = LogConfig.DEFAULT.withSizes(8 << 20, 64 << 10, 4 << 20);

    private final FaultyFileOps disk = new FaultyFileOps();
    private final SplittableRandom random = new SplittableRandom(1);

    @BeforeEach
    void refuseDirectIo() {
        disk.refuseDirectIo();
    }

    private SegmentedShardLog open(LogPosition applied) {
        return ShardLogs.open(DIRECTORY, CONFIG, disk, (what, cause) -> {}, applied);
    }

    private void appendAndFlush(SegmentedShardLog log, long raftIndex, int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        log.append(1, raftIndex, Checksums.crc32c(bytes), List.of(ByteBuffer.wrap(bytes)));
        log.flush();
    }

    @Test
    void aFrameThatARestartFindsAfterAFailedFsyncSurvivesAPowerFailure() {
        try (SegmentedShardLog log = open(LogPosition.START)) {
            appendAndFlush(log, 0, 5_000);
            disk.failNth(Operation.FORCE, 1);
            assertThatThrownBy(() -> appendAndFlush(log, 1, 1_500_000)).isInstanceOf(StorageException.class);
        }
        disk.kill();
        try (SegmentedShardLog log = open(LogPosition.START)) {
            assertThat(log.find(1, 1)).isNotNull();
            appendAndFlush(log, 2, 5_000);
        }
        disk.crash();
        try (SegmentedShardLog log = open(LogPosition.START)) {
            assertThat(log.find(1, 1)).isNotNull();
            assertThat(log.find(1, 2)).isNotNull();
        }
    }

    @Test
    void aPowerFailureDuringTheRestartChangesNoDurableByte() {
        try (SegmentedShardLog log = open(LogPosition.START)) {
            appendAndFlush(log, 0, 5_000);
            appendAndFlush(log, 1, 50_000);
        }
        Path file = DIRECTORY.resolve(SegmentName.of(0));
        byte[] durable = disk.bytes(file);
        for (Operation operation : List.of(Operation.WRITE, Operation.FORCE)) {
            for (int i = 0; i < 10; i++) {
                disk.beforeNth(operation, 1, () -> disk.crashTorn(random));
                assertThatThrownBy(() -> open(LogPosition.START)).hasMessageContaining("opened before a crash");
                assertThat(disk.bytes(file)).isEqualTo(durable);
            }
        }
    }

    @Test
    void onlyALastFlushThatIsNotAppliedIsWrittenAgain() {
        int start;
        LogPosition end;
        try (SegmentedShardLog log = open(LogPosition.START)) {
            appendAndFlush(log, 0, 50_000);
            start = disk.bytes(DIRECTORY.resolve(SegmentName.of(0))).length;
            appendAndFlush(log, 1, 100);
            end = Objects.requireNonNull(log.find(1, 1)).end();
        }
        disk.clearEvents();
        open(end).close();
        assertThat(disk.count(Operation.WRITE)).isZero();

        open(LogPosition.START).close();
        assertThat(disk.events())
                .filteredOn(event -> event.operation() == Operation.WRITE)
                .extracting(FaultyFileOps.Event::position)
                .containsExactly((long) start);
    }
}
