package io.millrace.bench;

import io.millrace.record.BatchBuilder;
import io.millrace.record.BatchHeader;
import io.millrace.record.Compression;
import io.millrace.replication.ReadBatches;
import io.millrace.replication.ShardConfig;
import io.millrace.replication.ShardListener;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.AppendPart;
import io.millrace.replication.state.EntryHeader;
import io.millrace.replication.state.EntryResult;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.codec.HeaderCodec;
import io.millrace.storage.Extent;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.ShardLog;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.index.IndexConfig;
import io.millrace.storage.index.IndexMemory;
import io.millrace.storage.index.PartitionIndexes;
import io.millrace.storage.log.LogConfig;
import io.millrace.storage.log.ShardLogs;
import io.millrace.time.Time;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;

/** What one small entry costs a replica, without Raft and without a force: its header, its frame, its rows; and finding it again. */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
public class ShardBenchmark {
    private static final PartitionId PARTITION = new PartitionId(new UUID(1, 1), 0);
    private static final int FLUSHED_EVERY = 4_096;

    private final SplittableRandom random = new SplittableRandom(1);
    private final Path directory;
    private final IndexMemory memory = IndexMemory.small();
    private final PartitionIndex index;
    private final ShardLog log;
    private final Shard shard;
    private final ByteBuffer batch;
    private final BatchHeader header;
    private final int crc;
    private long raftIndex;
    private long offset;

    public ShardBenchmark() {
        try {
            directory = Files.createTempDirectory("millrace-bench");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        index = PartitionIndexes.open(directory.resolve("index"), IndexConfig.DEFAULT, memory, ShardBenchmark::fail);
        log = ShardLogs.open(
                directory.resolve("log"),
                LogConfig.DEFAULT,
                DiskFiles.direct(),
                ShardBenchmark::fail,
                index.applied().logEnd());
        shard = new Shard(1, log, index, ShardConfig.DEFAULT, Time.system(), System::nanoTime, ShardListener.NONE);
        BatchBuilder builder = new BatchBuilder(2_048);
        builder.append(1_000, null, new byte[1_024]);
        batch = builder.build(Compression.NONE);
        header = BatchHeader.read(batch, 0);
        CRC32C sum = new CRC32C();
        sum.update(batch.duplicate());
        crc = (int) sum.getValue();
    }

    @Setup(Level.Trial)
    public void fill() {
        ShardCommand<?> create =
                new ShardCommand.CreatePartitions(List.of(new ShardCommand.NewPartition(PARTITION, 0, 0)));
        shard.machine()
                .apply(
                        1,
                        ++raftIndex,
                        HeaderCodec.encode(new EntryHeader(1, List.of(), List.of(create))),
                        null,
                        log.end());
        for (int i = 0; i < 10_000; i++) {
            appendAndApply();
        }
    }

    private static void fail(String what, Throwable cause) {
        throw new IllegalStateException(what, cause);
    }

    private EntryHeader entry() {
        return new EntryHeader(1, List.of(AppendPart.of(header, 1, offset, 1)), List.of());
    }

    @Benchmark
    public EntryHeader header() {
        return HeaderCodec.decode(HeaderCodec.encode(entry()));
    }

    @Benchmark
    public EntryResult appendAndApply() {
        byte[] body = HeaderCodec.encode(entry());
        Extent extent = log.append(1, ++raftIndex, crc, List.of(batch));
        EntryResult result = shard.machine().apply(1, raftIndex, body, extent, log.end());
        log.applied(raftIndex);
        offset++;
        if (raftIndex % FLUSHED_EVERY == 0) {
            log.flush();
        }
        return result;
    }

    @Benchmark
    public ReadBatches locateAndRead() {
        return shard.read(PARTITION, random.nextLong(offset), 1);
    }

    @TearDown(Level.Trial)
    public void close() throws IOException {
        shard.close();
        index.close();
        log.close();
        memory.close();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
