package io.millrace.replication.payload;

import io.millrace.replication.ratis.recovery.RaftLogRecovery;
import io.millrace.replication.ratis.recovery.SegmentBytes;
import io.millrace.storage.file.FaultyFileOps;
import io.millrace.storage.file.FileOps;
import io.millrace.storage.file.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;

/** Writes the segments of a Raft log to a simulated disk, as Ratis' log writer does. */
final class ModelRaftFiles {
    private static final Pattern SEGMENT = Pattern.compile("log_(?:inprogress_)?(\\d+)(-\\d+)?");

    private final FaultyFileOps disk;
    private final Path directory;

    /** The entries that the files may have, including purged ones. */
    private final List<LogEntryProto> written = new ArrayList<>();

    ModelRaftFiles(FaultyFileOps disk, Path directory) {
        this.disk = disk;
        this.directory = directory;
    }

    int size() {
        return written.size();
    }

    /** Returns the entries that a recovery has kept. */
    List<LogEntryProto> recovered(int count) {
        written.subList(count, written.size()).clear();
        return List.copyOf(written);
    }

    /** Writes the first entries with one fsync, and returns the size of the log. A segment has one term. */
    int flush(List<LogEntryProto> entries) throws IOException {
        long term = entries.get(0).getTerm();
        if (openFirst() >= 0 && written.get(openFirst()).getTerm() != term) {
            closeSegment();
        }
        if (openFirst() < 0) {
            disk.create(openPath(size())).close();
            write(size(), 0);
            disk.forceDirectory(directory);
        }
        int from = bytes(openFirst()).length;
        entries.stream()
                .takeWhile(entry -> entry.getTerm() == term)
                .limit(RaftLogRecovery.MAX_FLUSH_ENTRIES)
                .forEach(written::add);
        write(openFirst(), from);
        return size();
    }

    /** As with the page cache, the write includes the start of its first page. */
    private void write(int first, int position) throws IOException {
        byte[] bytes = bytes(first);
        int from = position & -FileOps.ALIGNMENT;
        ByteBuffer pages = FileOps.alignedBuffer(FileOps.aligned(bytes.length - from));
        pages.put(bytes, from, bytes.length - from).clear();
        try (LogFile file = disk.open(openPath(first), FileOps.Access.WRITE)) {
            file.write(pages, from);
            file.force(false);
        }
    }

    void closeSegment() throws IOException {
        if (openFirst() >= 0) {
            disk.rename(openPath(openFirst()), directory.resolve("log_" + openFirst() + "-" + (size() - 1)));
        }
    }

    /** Removes the entries from an index on, in one atomic step. */
    void truncate(int index) throws IOException {
        written.subList(index, size()).clear();
        for (var segment : segments().descendingMap().entrySet()) {
            disk.delete(segment.getValue());
            disk.forceDirectory(directory);
            if (segment.getKey() < index) {
                disk.put(directory.resolve("log_" + segment.getKey() + "-" + (index - 1)), bytes(segment.getKey()));
                return;
            }
        }
    }

    /** Deletes the segments that end before an index. */
    void purgeBelow(long index) throws IOException {
        NavigableMap<Integer, Path> segments = segments();
        for (var segment : segments.entrySet()) {
            Integer next = segments.higherKey(segment.getKey());
            if (next != null && next <= index) {
                disk.delete(segment.getValue());
            }
        }
    }

    private byte[] bytes(int first) {
        return SegmentBytes.file(written.subList(first, size()));
    }

    private Path openPath(int first) {
        return directory.resolve("log_inprogress_" + first);
    }

    /** Returns -1 if no segment is open. */
    private int openFirst() throws IOException {
        var last = segments().lastEntry();
        return last != null && last.getValue().equals(openPath(last.getKey())) ? last.getKey() : -1;
    }

    private NavigableMap<Integer, Path> segments() throws IOException {
        NavigableMap<Integer, Path> segments = new TreeMap<>();
        for (String name : disk.list(directory)) {
            Matcher segment = SEGMENT.matcher(name);
            if (segment.matches()) {
                segments.put(Integer.parseInt(segment.group(1)), directory.resolve(name));
            }
        }
        return segments;
    }
}
