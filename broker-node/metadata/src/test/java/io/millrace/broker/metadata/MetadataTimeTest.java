package io.millrace.broker.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.MetadataMachine;
import io.millrace.broker.metadata.replica.MetadataReplica;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.TakeProducerIds;
import io.millrace.replication.Leadership;
import io.millrace.replication.local.LocalReplicatedLog;
import io.millrace.storage.ShardLog;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.storage.log.LogConfig;
import io.millrace.storage.log.ShardLogs;
import io.millrace.testing.ManualTime;
import io.millrace.time.Time;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The metadata shard's time: it goes on with the monotonic clock, whatever a wall clock says at a start. */
final class MetadataTimeTest {
    private static final Instant NOON = Instant.parse("2026-03-01T12:00:00Z");

    @TempDir
    Path directory;

    private final MemoryPartitionIndex index = new MemoryPartitionIndex();

    @Test
    void goesOnWithTheMonotonicClockAndNeverFalls() {
        long first = timesOf(1, new ManualTime(NOON));
        assertThat(first).isEqualTo(micros(NOON.plusSeconds(5)));
        long setBack = timesOf(2, new ManualTime(NOON.minus(Duration.ofDays(1))));
        assertThat(setBack).as("a start with a wall clock of yesterday").isEqualTo(first + micros(5));
        long setForward = timesOf(3, new ManualTime(NOON.plus(Duration.ofDays(365))));
        assertThat(setForward).as("one of next year").isEqualTo(setBack + micros(5));
    }

    /** T of the last of two changes of one life of a broker, the second one five seconds after the start. */
    private long timesOf(long term, ManualTime time) {
        try (ShardLog log = ShardLogs.open(
                directory,
                LogConfig.DEFAULT.withSizes(1 << 20, 64 << 10, 256 << 10),
                DiskFiles.buffered(),
                (what, cause) -> {
                    throw new AssertionError(what, cause);
                },
                index.applied().logEnd())) {
            MetadataMachine machine = new MetadataMachine(index, new MetadataMachine.Events() {
                @Override
                public void changed(ClusterImage image) {}

                @Override
                public void leadershipChanged(Leadership leadership) {}
            });
            long before = machine.timeMicros();
            try (MetadataReplica replica = new MetadataReplica(
                    LocalReplicatedLog.open(log, machine, term, LocalReplicatedLog.Hook.NONE),
                    machine,
                    index,
                    Time.of(time, time),
                    Duration.ofSeconds(5))) {
                replica.change(takeIds());
                assertThat(machine.timeMicros()).isGreaterThanOrEqualTo(before);
                time.advance(Duration.ofSeconds(5));
                replica.change(takeIds());
                return machine.timeMicros();
            }
        }
    }

    private static MetadataEntry.Builder takeIds() {
        return MetadataEntry.newBuilder()
                .setTakeProducerIds(TakeProducerIds.newBuilder().setCount(1));
    }

    private static long micros(Instant instant) {
        return TimeUnit.MILLISECONDS.toMicros(instant.toEpochMilli());
    }

    private static long micros(int seconds) {
        return TimeUnit.SECONDS.toMicros(seconds);
    }
}
