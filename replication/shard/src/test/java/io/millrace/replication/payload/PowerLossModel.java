package io.millrace.replication.payload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.common.Directories;
import io.millrace.replication.ShardConfig;
import io.millrace.replication.ShardListener;
import io.millrace.replication.peer.payload.PayloadId;
import io.millrace.replication.ratis.recovery.EntryEnvelope;
import io.millrace.replication.ratis.recovery.RaftLogRecovery;
import io.millrace.replication.ratis.recovery.SegmentBytes;
import io.millrace.replication.shard.Shard;
import io.millrace.storage.AppliedMark;
import io.millrace.storage.Extent;
import io.millrace.storage.FrameLog.Frame;
import io.millrace.storage.LogPosition;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.StorageException;
import io.millrace.storage.file.FaultyFileOps;
import io.millrace.storage.file.FaultyFileOps.Operation;
import io.millrace.storage.index.MemoryPartitionIndex;
import io.millrace.storage.log.LogConfig;
import io.millrace.storage.log.SegmentedShardLog;
import io.millrace.storage.log.ShardLogs;
import io.millrace.time.Time;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/**
 * One replica on a simulated disk, whose power fails at any write or fsync, also during a recovery. Any sectors of an
 * unfinished flush survive. Entries with inline, separate and no payloads alternate, payloads arrive late, leaders truncate
 * the log, and the index is flushed at any moment. The shard log, {@link ShardPayloads} and the recovery are the real ones.
 *
 * <p>Every start must succeed, keep all acknowledged entries, and find the payload of each entry that it keeps.
 */
final class PowerLossModel {
    private static final int STEPS = 100;
    private static final int IMITATION_BYTES = 8_000;
    private static final Path LOG = Path.of("/log");
    private static final LogConfig CONFIG = LogConfig.DEFAULT.withSizes(64 << 10, 16 << 10, 32 << 10);

    private final SplittableRandom random;
    private final Path directory;
    private final FaultyFileOps disk = new FaultyFileOps();
    private final ModelRaftFiles files;
    private final Map<LogEntryProto, byte[]> contents = new HashMap<>();
    private final List<LogEntryProto> entries = new ArrayList<>();
    private final List<LogEntryProto> late = new ArrayList<>();
    private final Map<Long, Extent> appliedExtents = new HashMap<>();
    private MemoryPartitionIndex index = new MemoryPartitionIndex();
    private SegmentedShardLog log;
    private ShardPayloads payloads;
    private long term = 1;
    private int acknowledged;

    /** The first entry that is truncated in memory, and not yet in the files. */
    private int truncated = Integer.MAX_VALUE;

    private volatile boolean isDown;

    private PowerLossModel(long seed, Path directory) {
        this.random = new SplittableRandom(seed);
        this.directory = directory;
        this.files = new ModelRaftFiles(disk, directory);
        if (random.nextBoolean()) {
            disk.refuseDirectIo();
        }
        log = openLog();
        payloads = openPayloads();
    }

    /** Returns what went wrong with a seed; empty if nothing did. */
    static String failure(long seed) {
        try {
            // The simulated disk has the segments of this directory, and the real one its term file.
            Path directory = Files.createTempDirectory("power-loss");
            try {
                Files.writeString(directory.resolve("raft-meta"), "term=1000\nvotedFor=\n");
                return new PowerLossModel(seed, directory).run();
            } finally {
                Directories.delete(directory);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String run() {
        try {
            for (int step = 0; step < STEPS; step++) {
                untilDown(this::step);
                while (isDown) {
                    restart();
                }
            }
            goDown();
            while (isDown) {
                restart();
            }
            return "";
        } catch (IOException | RuntimeException | AssertionError e) {
            return e.toString();
        } finally {
            payloads.close();
            log.close();
        }
    }

    private interface Action {
        void run() throws IOException;
    }

    private void untilDown(Action action) throws IOException {
        try {
            action.run();
        } catch (IOException | RuntimeException e) {
            if (!isDown || (e instanceof StorageException known && known.kind() == StorageException.Kind.CORRUPT)) {
                throw e;
            }
        }
    }

    private void step() throws IOException {
        switch (random.nextInt(20)) {
            case 0 -> goDown();
            case 1, 2 -> goDownSoon();
            case 3 -> index.flush();
            case 4 -> checkpoint();
            case 5 -> changeLeader();
            case 6 -> deliverLate();
            case 7, 8, 9 -> apply();
            case 10, 11, 12, 13 -> flush();
            case 14 -> appendRecordsThatLookLikeEntries();
            default -> {
                for (int count = random.nextInt(10) == 0 ? 20 : random.nextInt(1, 4); count > 0; count--) {
                    append(randomPayload(), random.nextInt(3) > 0);
                }
            }
        }
    }

    private void goDown() {
        isDown = true;
        if (random.nextInt(4) == 0) {
            disk.kill();
        } else {
            disk.crashTorn(random);
        }
    }

    private void goDownSoon() {
        disk.beforeNth(random.nextInt(4) == 0 ? Operation.WRITE : Operation.FORCE, random.nextInt(1, 4), this::goDown);
    }

    /** Some payloads are empty, and some have sectors of zeros. */
    private byte[] randomPayload() {
        byte[] payload = new byte[random.nextInt(8) == 0 ? 0 : random.nextInt(1, random.nextBoolean() ? 200 : 5_000)];
        if (random.nextInt(8) > 0) {
            random.nextBytes(payload);
        }
        return payload;
    }

    private void append(byte[] payload, boolean isInline) {
        LogEntryProto entry = SegmentBytes.proposal(term, entries.size(), payload, isInline && payload.length > 0);
        contents.put(entry, payload);
        receive(entry);
    }

    private void receive(LogEntryProto entry) {
        entries.add(entry);
        EntryEnvelope envelope = EntryEnvelope.of(entry);
        boolean isInline = EntryEnvelope.isInline(entry);
        if (!envelope.hasPayload()) {
            return;
        }
        if (late.isEmpty() && random.nextBoolean()) {
            payloads.append(
                    entry.getTerm(), entry.getIndex(), envelope.payloadCrc(), List.of(content(entry)), isInline);
        } else if (isInline) {
            var _ = payloads.inline(
                    entry.getTerm(), entry.getIndex(), envelope.payloadCrc(), envelope.inlinePayload(entry));
        } else {
            var _ = payloads.expect(id(entry), envelope.payloadLength(), envelope.payloadCrc(), true, 0);
            late.add(entry);
        }
    }

    private void deliverLate() {
        while (!late.isEmpty()) {
            LogEntryProto entry = late.remove(random.nextInt(late.size()));
            payloads.arrived(AttachedPayload.of(id(entry), content(entry)), false, 0);
        }
    }

    /** The records have the term and the indexes of this log's next entries. */
    private void appendRecordsThatLookLikeEntries() throws IOException {
        if (files.size() == entries.size() && truncated == Integer.MAX_VALUE) {
            ByteBuffer payload = ByteBuffer.allocate(IMITATION_BYTES);
            for (int ahead = 0; ahead < 40; ahead++) {
                payload.put(SegmentBytes.of(SegmentBytes.proposal(term, entries.size() + ahead, new byte[0], false)));
            }
            append(payload.array(), true);
            goDownSoon();
            flush();
        }
    }

    /** A new leader overwrites unapplied entries. The leader after it may bring them back. */
    private void changeLeader() {
        int from = random.nextInt((int) index.applied().raftIndex() + 1, entries.size() + 1);
        List<LogEntryProto> removed = truncate(from);
        term++;
        append(randomPayload(), random.nextBoolean());
        if (random.nextBoolean()
                && removed.stream().allMatch(entry -> content(entry).limit() < IMITATION_BYTES)) {
            truncate(from);
            term++;
            for (LogEntryProto entry : removed) {
                receive(entry);
                if (random.nextInt(4) == 0) {
                    index.flush();
                }
            }
        }
    }

    private List<LogEntryProto> truncate(int from) {
        List<LogEntryProto> removed = List.copyOf(entries.subList(from, entries.size()));
        entries.subList(from, entries.size()).clear();
        late.removeAll(removed);
        payloads.truncate(from);
        acknowledged = Math.min(acknowledged, from);
        truncated = from < files.size() ? Math.min(truncated, from) : truncated;
        return removed;
    }

    /** The two logs are fsynced in either order, and the entries are acknowledged after both. */
    private void flush() throws IOException {
        if (truncated < files.size()) {
            files.truncate(truncated);
            truncated = Integer.MAX_VALUE;
        }
        if (files.size() == entries.size()) {
            return;
        }
        deliverLate();
        if (random.nextBoolean()) {
            payloads.flush(entries.size() - 1L).join();
        }
        int size = files.flush(entries.subList(files.size(), entries.size()));
        payloads.flush(size - 1L).join();
        acknowledged = size;
        if (random.nextInt(8) == 0) {
            files.closeSegment();
        }
    }

    private void apply() {
        int from = (int) index.applied().raftIndex() + 1;
        for (LogEntryProto entry : entries.subList(from, random.nextInt(from, acknowledged + 1))) {
            LogPosition end = index.applied().logEnd();
            if (EntryEnvelope.of(entry).hasPayload()) {
                Frame frame = frame(entry);
                assertThat(frame.end())
                        .as("the end of entry %d", entry.getIndex())
                        .isGreaterThan(end);
                end = frame.end();
                appliedExtents.put(entry.getIndex(), frame.payload());
            }
            try (PartitionIndex.Transaction rows = index.begin()) {
                rows.commit(new AppliedMark(entry.getTerm(), entry.getIndex(), end));
            }
            payloads.applied(entry.getIndex());
        }
    }

    private void checkpoint() throws IOException {
        index.flush();
        files.purgeBelow(index.durable().raftIndex());
    }

    private void restart() throws IOException {
        payloads.close();
        log.close();
        index = index.crashed();
        late.clear();
        truncated = Integer.MAX_VALUE;
        isDown = false;
        if (random.nextInt(3) == 0) {
            goDownSoon();
        }
        untilDown(this::recover);
    }

    private void recover() {
        log = openLog();
        long last = new RaftLogRecovery("shard/0", directory, log, index.applied(), disk)
                .runOnce()
                .last();
        payloads = openPayloads();
        assertThat(log.damaged()).as("the shard log is damaged").isFalse();
        assertThat(last + 1).as("the entries after a start").isBetween((long) acknowledged, (long) files.size());
        acknowledged = (int) last + 1;
        entries.clear();
        entries.addAll(files.recovered(acknowledged));
        term++;
        entries.stream().filter(entry -> EntryEnvelope.of(entry).hasPayload()).forEach(this::checkPayload);
    }

    private void checkPayload(LogEntryProto entry) {
        Extent extent = entry.getIndex() <= index.applied().raftIndex()
                ? Objects.requireNonNull(appliedExtents.get(entry.getIndex()))
                : frame(entry).payload();
        ByteBuffer stored = ByteBuffer.allocate(extent.length());
        log.readStored(extent, 0, stored);
        assertThat(stored.flip())
                .as("the payload of entry %d", entry.getIndex())
                .isEqualTo(content(entry));
    }

    private SegmentedShardLog openLog() {
        return ShardLogs.open(
                LOG, CONFIG, disk, (what, cause) -> {}, index.applied().logEnd());
    }

    /** The shard orders the flushes of the index and the shard log. */
    private ShardPayloads openPayloads() {
        var _ = new Shard(0, log, index, ShardConfig.DEFAULT, Time.system(), () -> 0, ShardListener.NONE);
        return new ShardPayloads(0, log, (entryTerm, raftIndex) -> null, () -> 0);
    }

    private Frame frame(LogEntryProto entry) {
        return Objects.requireNonNull(log.find(entry.getTerm(), entry.getIndex()), "the frame of an entry");
    }

    private ByteBuffer content(LogEntryProto entry) {
        return ByteBuffer.wrap(Objects.requireNonNull(contents.get(entry)));
    }

    private static PayloadId id(LogEntryProto entry) {
        return new PayloadId(0, entry.getTerm(), entry.getIndex());
    }
}
