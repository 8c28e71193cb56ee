package io.millrace.replication.ratis.recovery;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.ratis.FileShardLog;
import io.millrace.storage.AppliedMark;
import io.millrace.storage.LogPosition;
import io.millrace.storage.StorageException;
import io.millrace.storage.file.FaultyFileOps;
import io.millrace.storage.file.FaultyFileOps.InjectedFault;
import io.millrace.storage.file.FaultyFileOps.Operation;
import io.millrace.storage.file.FileOps;
import io.millrace.storage.file.LogFile;
import io.millrace.testing.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.junit.jupiter.api.io.TempDir;

/**
 * Writes a Raft log as Ratis does, on a simulated disk, with failed fsyncs, restarts and power failures. An entry that was
 * fsynced, or that a recovery has kept, must be there after every later start.
 */
class RaftLogRestartModelTest {
    private static final int STEPS = 60;

    private final FaultyFileOps disk = new FaultyFileOps();
    private final List<LogEntryProto> entries = new ArrayList<>();
    private SplittableRandom random = new SplittableRandom(0);
    private int durableEntries;
    private long applied = -1;

    /** The simulated disk has the segments of this directory, and the real one its term file. */
    @TempDir
    Path directory;

    @Seeds(20)
    void keepsWhatWasFsyncedOrRecovered(long seed) throws IOException {
        random = new SplittableRandom(seed);
        disk.refuseDirectIo();
        Files.writeString(directory.resolve("raft-meta"), "term=1\nvotedFor=\n");
        try (FileShardLog frames = FileShardLog.open(directory.resolve("frames"))) {
            for (int step = 0; step < STEPS; step++) {
                step(frames);
            }
            disk.crash();
            restart(frames);
        }
    }

    private void step(FileShardLog frames) throws IOException {
        switch (random.nextInt(6)) {
            case 0 -> {
                disk.failNth(Operation.FORCE, 1);
                append();
                disk.kill();
                restart(frames);
            }
            case 1 -> {
                disk.crash();
                restart(frames);
            }
            case 2 -> applied = random.nextLong(applied, durableEntries);
            case 3 -> closeSegment();
            default -> append();
        }
    }

    /** Appends entries of up to three pages. As with the page cache, the write includes the start of its first page. */
    private void append() throws IOException {
        RaftLogFile open = openSegment();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.write(disk.bytes(open.path()), 0, open.validBytes());
        if (bytes.size() == 0) {
            bytes.writeBytes("RaftLog1".getBytes(US_ASCII));
        }
        for (int i = random.nextInt(1, 4); i > 0; i--) {
            bytes.writeBytes(nextEntry());
        }
        int from = open.validBytes() & -FileOps.ALIGNMENT;
        ByteBuffer pages = FileOps.alignedBuffer(FileOps.aligned(bytes.size() - from));
        pages.put(bytes.toByteArray(), from, bytes.size() - from).clear();
        try (LogFile file = disk.open(open.path(), FileOps.Access.WRITE)) {
            file.write(pages, from);
            file.force(false);
            disk.forceDirectory(directory);
            durableEntries = entries.size();
        } catch (InjectedFault e) {
            // The broker halts.
        }
    }

    private byte[] nextEntry() {
        RaftPeerProto.Builder filler = RaftPeerProto.newBuilder().setAddress("x".repeat(random.nextInt(10_000)));
        LogEntryProto entry = LogEntryProto.newBuilder()
                .setTerm(1)
                .setIndex(entries.size())
                .setConfigurationEntry(RaftConfigurationProto.newBuilder().addPeers(filler))
                .build();
        entries.add(entry);
        return SegmentBytes.of(entry);
    }

    private RaftLogFile openSegment() throws IOException {
        if (segments().stream().noneMatch(RaftLogFile::isOpen)) {
            disk.create(RaftLogFile.openPath(directory, entries.size())).close();
        }
        return segments().stream().filter(RaftLogFile::isOpen).findAny().orElseThrow();
    }

    private void closeSegment() throws IOException {
        for (RaftLogFile file : segments()) {
            if (file.isOpen()) {
                disk.rename(file.path(), RaftLogFile.closedPath(directory, file.first(), file.lastValid()));
            }
        }
    }

    private List<RaftLogFile> segments() {
        List<RaftLogFile> segments = new ArrayList<>();
        disk.files().forEach((path, bytes) -> {
            RaftLogFile.Name name = RaftLogFile.name(path);
            if (name != null) {
                segments.add(RaftLogFile.parse(name, bytes));
            }
        });
        segments.sort(Comparator.comparingLong(RaftLogFile::first));
        return segments;
    }

    /** Starts after some attempts, each of which ends at an I/O error, or loses power before a write or fsync. */
    private void restart(FileShardLog frames) {
        var recovery =
                new RaftLogRecovery("shard/0", directory, frames, new AppliedMark(1, applied, LogPosition.START), disk);
        for (int attempts = random.nextInt(3); attempts > 0; attempts--) {
            if (random.nextBoolean()) {
                disk.failNth(random.nextInt(1, 20));
            } else {
                Operation operation = random.nextBoolean() ? Operation.WRITE : Operation.FORCE;
                disk.beforeNth(operation, random.nextInt(1, 3), () -> disk.crashTorn(random));
            }
            try {
                recovery.runOnce();
            } catch (StorageException e) {
                assertThat(e.kind()).as("%s", e).isEqualTo(StorageException.Kind.IO);
            }
            disk.kill();
        }
        int kept = (int) recovery.runOnce().last() + 1;
        assertThat(kept).isBetween(durableEntries, entries.size());
        entries.subList(kept, entries.size()).clear();
        durableEntries = kept;
        List<LogEntryProto> found = segments().stream()
                .flatMap(file -> file.entries().stream())
                .map(RaftLogFile.Entry::proto)
                .toList();
        assertThat(found.size()).isEqualTo(kept);
        assertThat(found.equals(entries)).as("the entries are unchanged").isTrue();
        assertThat(disk.files().keySet())
                .as("Ratis reads every file that begins with log_")
                .noneMatch(file -> RaftLogFile.name(file) == null
                        && String.valueOf(file.getFileName()).startsWith("log_"));
    }
}
