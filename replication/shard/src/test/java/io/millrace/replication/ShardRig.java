package io.millrace.replication;

import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.record.BatchHeader;
import io.millrace.record.BatchReader;
import io.millrace.record.DecodeLimits;
import io.millrace.record.LogRecord;
import io.millrace.replication.local.LocalReplicatedLog;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.EntryResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.storage.ShardLog;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.file.FileOps;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.storage.log.LogConfig;
import io.millrace.storage.log.ShardLogs;
import io.millrace.testing.ManualTime;
import io.millrace.time.Time;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.assertj.core.api.Assertions;

/** A shard over a real shard log, an index in memory and a replicated log without replicas. */
public final class ShardRig implements AutoCloseable {
    /** As a broker has it, but entries do not wait for more requests: the time of a test may stand still. */
    static final ShardConfig UNPACED = new ShardConfig(
            ShardConfig.DEFAULT.entryBytes(),
            ShardConfig.DEFAULT.entryParts(),
            ShardConfig.DEFAULT.entriesInFlight(),
            ShardConfig.DEFAULT.queueBytes(),
            ShardConfig.DEFAULT.queueRequests(),
            0,
            0,
            () -> true);

    public static final UUID TOPIC = new UUID(1, 1);
    public static final PartitionId P0 = new PartitionId(TOPIC, 0);
    public static final PartitionId P1 = new PartitionId(TOPIC, 1);

    public final ManualTime time = new ManualTime();
    public final MemoryPartitionIndex index;
    public final ShardLog shardLog;
    public final Shard shard;
    final ReplicatedLog<EntryResult> replicated;

    public ShardRig(Path directory) {
        this(directory, LocalReplicatedLog.Hook.NONE);
    }

    public ShardRig(Path directory, LocalReplicatedLog.Hook hook) {
        this(directory, UNPACED, rig -> rig.local(hook), log -> log);
    }

    public ShardRig(
            Path directory,
            ShardConfig config,
            Function<ShardRig, ReplicatedLog<EntryResult>> replicatedBy,
            Function<ShardLog, ShardLog> wrapped) {
        this(directory, 1 << 20, DiskFiles.buffered(), config, replicatedBy, wrapped);
    }

    /** On segment files of another size. */
    ShardRig(Path directory, int segmentBytes, FileOps disk) {
        this(directory, segmentBytes, disk, UNPACED, rig -> rig.local(LocalReplicatedLog.Hook.NONE), log -> log);
    }

    private ShardRig(
            Path directory,
            int segmentBytes,
            FileOps disk,
            ShardConfig config,
            Function<ShardRig, ReplicatedLog<EntryResult>> replicatedBy,
            Function<ShardLog, ShardLog> wrapped) {
        index = new MemoryPartitionIndex();
        shardLog = wrapped.apply(ShardLogs.open(
                directory,
                LogConfig.DEFAULT.withSizes(segmentBytes, 64 << 10, 256 << 10),
                disk,
                (what, cause) -> {
                    throw new AssertionError(what, cause);
                },
                index.applied().logEnd()));
        shard = new Shard(0, shardLog, index, config, Time.of(time, time), time, ShardListener.NONE);
        replicated = replicatedBy.apply(this);
        shard.start(replicated);
    }

    public LocalReplicatedLog<EntryResult> local(LocalReplicatedLog.Hook hook) {
        return LocalReplicatedLog.open(shardLog, shard.machine(), 1, hook);
    }

    public LocalReplicatedLog<EntryResult> local() {
        return (LocalReplicatedLog<EntryResult>) replicated;
    }

    public ShardRig withPartitions(PartitionId... partitions) {
        List<ShardCommand.NewPartition> made = new ArrayList<>();
        for (PartitionId id : partitions) {
            made.add(new ShardCommand.NewPartition(id, 0, 0));
        }
        execute(new ShardCommand.CreatePartitions(made));
        return this;
    }

    public long soon() {
        return time.getAsLong() + TimeUnit.SECONDS.toNanos(30);
    }

    public CompletableFuture<Appended> append(PartitionId id, ByteBuffer batch) {
        return shard.append(id, batch, soon());
    }

    public Appended appended(PartitionId id, ByteBuffer batch) {
        return get(append(id, batch));
    }

    public CommandResult execute(ShardCommand<?> command) {
        return get(shard.execute(command, soon())).result();
    }

    public static <T> T get(CompletableFuture<T> future) {
        return future.orTimeout(20, TimeUnit.SECONDS).join();
    }

    public static Fault faultOf(CompletableFuture<?> future) {
        try {
            Object value = get(future);
            throw new AssertionError("no fault but " + value);
        } catch (CompletionException e) {
            if (e.getCause() instanceof FaultException known) {
                return known.fault();
            }
            throw e;
        }
    }

    /** Everything from an offset on, read in pieces of at most {@code maxBytes}. */
    public List<LogRecord> records(PartitionId id, long from, int maxBytes) {
        List<LogRecord> records = new ArrayList<>();
        long offset = from;
        while (true) {
            ReadBatches read = shard.read(id, offset, maxBytes);
            if (!read.batches().hasRemaining()) {
                return records;
            }
            for (LogRecord record : recordsOf(read.batches())) {
                if (record.offset() >= from) {
                    records.add(record);
                }
            }
            Assertions.assertThat(read.nextOffset()).isGreaterThan(offset);
            offset = read.nextOffset();
        }
    }

    public static List<LogRecord> recordsOf(ByteBuffer batches) {
        List<LogRecord> records = new ArrayList<>();
        int position = batches.position();
        while (position < batches.limit()) {
            records.addAll(BatchReader.readAll(batches, position, DecodeLimits.DEFAULT));
            position += BatchHeader.read(batches, position).sizeInBytes();
        }
        return records;
    }

    public List<String> values(PartitionId id) {
        List<String> values = new ArrayList<>();
        for (LogRecord record : records(id, 0, 1 << 20)) {
            byte[] value = record.value();
            values.add(value == null ? "" : new String(value, StandardCharsets.UTF_8));
        }
        return values;
    }

    @Override
    public void close() {
        shard.close();
        index.close();
        shardLog.close();
    }
}
