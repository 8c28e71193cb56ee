package io.millrace.broker.recovery;

import io.millrace.broker.host.DataDirectory;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.MetadataMachine;
import io.millrace.replication.Leadership;
import io.millrace.replication.ReplicatedMachine;
import io.millrace.replication.ShardConfig;
import io.millrace.replication.ShardListener;
import io.millrace.replication.checkpoint.ReplicaPaths;
import io.millrace.replication.ratis.recovery.RaftDirectory;
import io.millrace.replication.ratis.recovery.RaftLogReplay;
import io.millrace.replication.shard.Shard;
import io.millrace.storage.FailStop;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.StorageException;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.index.IndexConfig;
import io.millrace.storage.index.IndexMemory;
import io.millrace.storage.index.PartitionIndexes;
import io.millrace.storage.log.LogConfig;
import io.millrace.storage.log.SegmentedShardLog;
import io.millrace.storage.log.ShardLogs;
import io.millrace.time.Time;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.function.Function;

/** The files of a replica whose broker is stopped, with all entries of its Raft log applied. Used by one thread. */
final class StoppedReplica implements AutoCloseable {
    /** Only a few small frames are appended, so the tail needs little memory. */
    private static final LogConfig LOG_CONFIG = LogConfig.DEFAULT.withSizes(1 << 30, 64 << 10, 128 << 10);

    /** The index and the log throw the failure too, which ends the command. */
    private static final FailStop THROWN = (what, cause) -> {};

    private static final MetadataMachine.Events NO_EVENTS = new MetadataMachine.Events() {
        @Override
        public void changed(ClusterImage image) {}

        @Override
        public void leadershipChanged(Leadership leadership) {}
    };

    private final int id;
    private final PartitionIndex index;
    private final SegmentedShardLog log;
    private final Time time;
    private final RaftLogReplay.Replayed replayed;

    private StoppedReplica(int id, PartitionIndex index, SegmentedShardLog log, RaftDirectory raft, Time time) {
        this.id = id;
        this.index = index;
        this.log = log;
        this.time = time;
        ReplicatedMachine<?> machine =
                id == ShardEntry.METADATA_SHARD ? new MetadataMachine(index, NO_EVENTS) : shard().machine();
        this.replayed = new RaftLogReplay(raft, log, machine).run();
    }

    /**
     * Applies the entries in memory, and changes no file.
     *
     * @throws StorageException if the files cannot be read
     */
    static StoppedReplica read(Path root, UUID cluster, int id, Time time) {
        ReplicaPaths paths = DataDirectory.replica(root, id);
        if (Files.exists(paths.installing())) {
            throw new StorageException(
                    StorageException.Kind.IO,
                    "a copy of the shard was being installed. Start the broker, so that it completes this, and stop it again");
        }
        return open(
                paths,
                cluster,
                id,
                time,
                PartitionIndexes.scratch(paths.index()),
                index -> ShardLogs.inspect(
                        paths.log(),
                        LOG_CONFIG,
                        DiskFiles.buffered(),
                        THROWN,
                        index.applied().logEnd(),
                        index.liveBytes().keySet()));
    }

    /** Applies the entries to the stored index, and makes their payloads durable. Missing files are created empty. */
    static StoppedReplica write(Path root, UUID cluster, int id, Time time, IndexMemory memory) {
        ReplicaPaths paths = DataDirectory.replica(root, id);
        return open(
                paths,
                cluster,
                id,
                time,
                PartitionIndexes.open(paths.index(), IndexConfig.DEFAULT, memory, THROWN),
                index -> ShardLogs.salvage(
                        paths.log(),
                        LOG_CONFIG,
                        DiskFiles.direct(),
                        THROWN,
                        index.applied().logEnd(),
                        index.liveBytes().keySet()));
    }

    private static StoppedReplica open(
            ReplicaPaths paths,
            UUID cluster,
            int id,
            Time time,
            PartitionIndex index,
            Function<PartitionIndex, SegmentedShardLog> logs) {
        SegmentedShardLog log = null;
        try {
            log = logs.apply(index);
            return new StoppedReplica(id, index, log, new RaftDirectory(paths.raft(), cluster, id), time);
        } catch (RuntimeException e) {
            if (log != null) {
                log.close();
            }
            index.close();
            throw e;
        }
    }

    PartitionIndex index() {
        return index;
    }

    RaftLogReplay.Replayed replayed() {
        return replayed;
    }

    /** Returns a reader of the data shard as it is now. It is never started, so it needs no closing. */
    Shard shard() {
        return new Shard(id, log, index, ShardConfig.DEFAULT, time, time::nanos, ShardListener.NONE);
    }

    @Override
    public void close() {
        log.close();
        index.close();
    }
}
