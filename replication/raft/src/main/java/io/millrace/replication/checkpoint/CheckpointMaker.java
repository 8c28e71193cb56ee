package io.millrace.replication.checkpoint;

import io.millrace.storage.AppliedMark;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.SegmentMaintenance.SegmentInfo;
import io.millrace.storage.ShardLog;
import io.millrace.storage.StorageException;
import io.millrace.storage.StorageException.Kind;
import io.millrace.storage.file.FileOps;
import io.millrace.storage.file.LogFile;
import io.millrace.storage.index.ExtentRows;
import io.millrace.storage.index.FileRow;
import io.millrace.storage.index.FileRows;
import io.millrace.storage.index.PartitionIndexes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * Makes checkpoints of a replica that remains in use. They consist of hard links, so no bytes are copied. The order is:
 *
 * <ol>
 *   <li>Make a checkpoint of the index, at its current mark.
 *   <li>Flush the shard log, so that all bytes that the rows reference are in its files.
 *   <li>Link each segment file that the rows reference. The file with the end of the last applied frame counts up
 *       to that frame, even if it is still being written: those bytes do not change any more.
 * </ol>
 *
 * The caller ensures that no segment files are deleted meanwhile. Afterwards they may be deleted, because the links
 * keep the bytes.
 *
 * @param source Raft peer id of the replica
 */
public record CheckpointMaker(int shard, String source, ShardLog log, PartitionIndex index, FileOps fileOps) {
    /** The files of an index. RocksDB's own log and lock are not part of it. */
    private static final Pattern INDEX_FILE =
            Pattern.compile("CURRENT|MANIFEST-\\d+|OPTIONS-\\d+|IDENTITY|FLUSHED|\\d+\\.sst");

    /**
     * Makes a checkpoint.
     *
     * @param directory does not exist yet
     * @param floor raft index below which no replica requests a payload any more
     * @throws StorageException IO, FULL; CORRUPT if the replica has lost files that its index references
     */
    public CheckpointManifest make(Path directory, long floor) {
        if (log.damaged() && missesRecords()) {
            throw corrupt("records are missing from the shard's log, and have not been repaired yet");
        }
        ReplicaPaths paths = new ReplicaPaths(directory);
        try {
            fileOps.createDirectories(paths.log());
            AppliedMark mark = index.checkpoint(paths.index());
            log.flushUninterruptibly(); // a stopping broker interrupts this thread
            List<CheckpointFile> files = indexFiles(paths.index());
            files.addAll(linkSegments(paths, mark, floor));
            return new CheckpointManifest(shard, source, mark, files);
        } catch (IOException e) {
            throw StorageException.of("Failed to create a checkpoint in " + directory, e);
        }
    }

    /** A repair writes the records of a truncated file to a new one, so the truncated file then lacks only dead bytes. */
    private boolean missesRecords() {
        try (PartitionIndex.View rows = index.view()) {
            return ExtentRows.anyCutOff(rows, log.segments());
        }
    }

    private List<CheckpointFile> indexFiles(Path copy) throws IOException {
        List<CheckpointFile> files = new ArrayList<>();
        for (String name : fileOps.list(copy)) {
            if (INDEX_FILE.matcher(name).matches()) {
                try (LogFile file = fileOps.open(copy.resolve(name), FileOps.Access.READ)) {
                    files.add(new CheckpointFile(CheckpointFile.INDEX + "/" + name, file.size()));
                }
            }
        }
        return files;
    }

    private List<CheckpointFile> linkSegments(ReplicaPaths paths, AppliedMark mark, long floor) {
        Map<Integer, FileRow> needed = new HashMap<>();
        try (PartitionIndex.View rows = PartitionIndexes.inspect(paths.index())) {
            for (FileRow row : FileRows.all(rows)) {
                if (row.liveBytes() > 0 || row.lastRaftIndex() >= floor) {
                    needed.put(row.file(), row);
                }
            }
        }
        int last = mark.logEnd().file();
        List<CheckpointFile> files = new ArrayList<>();
        for (SegmentInfo segment : log.segments()) {
            int file = segment.file();
            FileRow row = needed.remove(file);
            boolean isLast = file == last && mark.logEnd().position() > 0;
            if (row == null && !isLast) {
                continue; // dead, or newer than the mark
            }
            long bytes = isLast ? mark.logEnd().position() : segment.bytes();
            if (segment.bytes() < bytes && !log.damaged()) {
                throw corrupt("segment file " + file + " has " + segment.bytes()
                        + " bytes, but the index refers to data up to position " + bytes);
            }
            String name = CheckpointFile.LOG + "/" + log.link(file, paths.log());
            files.add(new CheckpointFile(name, Math.min(bytes, segment.bytes())));
        }
        // A file without live bytes may already be deleted while its row still exists.
        needed.values().removeIf(row -> row.liveBytes() == 0);
        if (!needed.isEmpty()) {
            throw corrupt("segment files " + needed.keySet() + " contain live records but are missing");
        }
        return files;
    }

    private StorageException corrupt(String what) {
        return new StorageException(Kind.CORRUPT, "cannot create a checkpoint of shard/" + shard + ": " + what);
    }
}
