package io.millrace.storage.clean;

import io.millrace.storage.AppliedMark;
import io.millrace.storage.Extent;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.Rows;
import io.millrace.storage.SegmentMaintenance;
import io.millrace.storage.SegmentMaintenance.MovedExtents;
import io.millrace.storage.SegmentMaintenance.SegmentInfo;
import io.millrace.storage.ShardLog;
import io.millrace.storage.StorageException;
import io.millrace.storage.clean.Relocation.Move;
import io.millrace.storage.clean.RewritePolicy.Candidate;
import io.millrace.storage.index.ExtentRow;
import io.millrace.storage.index.ExtentRows;
import io.millrace.storage.index.FileRow;
import io.millrace.storage.index.FileRows;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves live extents out of files that are mostly dead, so that {@link DeadFileCleaner} can delete these files. If
 * there are no such files, it moves extents out of files in which many partitions are interleaved, so that the extents
 * of a partition become contiguous ({@link Regrouping}). One pass has these steps:
 *
 * <ol>
 *   <li>Choose files ({@link RewritePolicy}) that are sealed and whose entries are below the floor, and find their
 *       extents.
 *   <li>Verify the extents and copy them into a new file of moved extents.
 *   <li>Make that file durable.
 *   <li>Update the rows to reference the new file, but only those that still reference the source of the copy.
 * </ol>
 *
 * If a crash occurs before step 4 is durable in the index, the rows still reference the old files, which exist until
 * then. The next start removes the new file, because it has no rows. A reader that finds a file deleted reads the row
 * again.
 *
 * <p>An extent that is damaged or unreadable is not moved, and its file is kept. A copy would get a valid checksum and
 * hide the damage. The other extents of the file are moved. The rewriter retries such a file after the next start.
 *
 * <p>Memory: the rows of {@link #MAX_EXTENTS} extents, the largest extent, and a buffer of 1 MiB. One thread at a time
 * calls {@link #rewrite}; any thread may read the metrics.
 */
public final class Rewriter {
    private static final Logger LOG = LoggerFactory.getLogger(Rewriter.class);

    /** Maximum extents of one pass, about 10 MB of rows. Files with more extents take several passes. */
    static final int MAX_EXTENTS = 50_000;

    /** Upper estimate for the frame headers, the file header and the footer. */
    private static final long OVERHEAD_BYTES = MAX_EXTENTS * 128L + (64 << 10);

    private final SegmentMaintenance log;
    private final PartitionIndex index;
    private final SoundReads reads;
    private final Relocation relocation;
    private final DeadBytes dead;
    private final Regrouping regrouping = new Regrouping();
    private final Set<Integer> damaged = new HashSet<>();

    private volatile long movedBytes;
    private volatile long regroupedBytes;
    private volatile long filesWritten;
    private volatile int scatteredFiles;
    private volatile int damagedFiles;

    /** @param dead reports which files must be removed in any case */
    public Rewriter(
            SegmentMaintenance log, PartitionIndex index, SoundReads reads, RowChanges changes, DeadBytes dead) {
        this.log = log;
        this.index = index;
        this.reads = reads;
        this.relocation = new Relocation(log, changes);
        this.dead = dead;
    }

    /**
     * Runs one pass.
     *
     * @param floor raft index below which no replica requests a payload any more
     * @param reserveBytes free space of the file system that a new file must not use
     * @return whether rows were updated; if so, there may be more to do
     * @throws StorageException IO or FULL if the new file could not be written; nothing has changed
     */
    public boolean rewrite(long floor, long reserveBytes, Pace pace) {
        // Read before the view is taken, so that the view has all rows of each file that counts as sealed.
        List<SegmentInfo> segments = log.segments();
        try (PartitionIndex.View view = index.view()) {
            List<FileRow> files = FileRows.all(view);
            List<Candidate> candidates = candidates(segments, files, floor);
            scatteredFiles =
                    (int) candidates.stream().filter(Regrouping::isScattered).count();
            // The free space is queried only if there are candidates.
            long room = candidates.isEmpty() ? 0 : log.usableBytes() - reserveBytes - OVERHEAD_BYTES;
            Set<Integer> dying =
                    RewritePolicy.choose(regrouping.others(candidates), Math.min(log.segmentBytes(), room));
            if (!dying.isEmpty()) {
                List<ExtentRow> extents = ExtentRows.inFiles(view, dying, null, MAX_EXTENTS, log.segmentBytes());
                if (extents.isEmpty()) {
                    leaveEmpty(dying);
                    return false;
                }
                return move(view, files, dying, extents, pace);
            }
            Set<Integer> scattered = regrouping.next(candidates, room);
            return !scattered.isEmpty() && regroup(view, files, scattered, pace);
        }
    }

    /** Moves the next part of a group of scattered files. */
    private boolean regroup(Rows view, List<FileRow> files, Set<Integer> scattered, Pace pace) {
        ExtentRow last = regrouping.last();
        List<ExtentRow> extents = ExtentRows.inFiles(view, scattered, last, MAX_EXTENTS, log.segmentBytes());
        if (extents.isEmpty()) {
            regrouping.end();
            if (last == null) {
                leaveEmpty(scattered);
            }
            return last != null;
        }
        if (!move(view, files, scattered, extents, pace)
                && !extents.stream().allMatch(extent -> damaged.contains(extent.file()))) {
            return false;
        }
        regrouping.moved(extents.get(extents.size() - 1));
        return true;
    }

    /** @return false: the pace stopped the move, or no extent could be moved */
    @SuppressWarnings("NonAtomicVolatileUpdate") // single writer
    private boolean move(Rows view, List<FileRow> files, Set<Integer> sources, List<ExtentRow> extents, Pace pace) {
        try (MovedExtents target = relocation.begin(files)) {
            List<Move> moves = copy(view, extents, target, pace);
            if (moves.isEmpty()) {
                return false;
            }
            relocation.finish(target, moves, files, sources);
            boolean isRegrouped = regrouping.empties(sources);
            movedBytes += target.payloadBytes();
            regroupedBytes += isRegrouped ? target.payloadBytes() : 0;
            filesWritten++;
            LOG.info(
                    "Moved {} extents ({} bytes) from {} {} segment files to file {}",
                    moves.size(),
                    target.payloadBytes(),
                    sources.size(),
                    isRegrouped ? "fragmented" : "mostly obsolete",
                    target.file());
            return true;
        }
    }

    private void leaveEmpty(Set<Integer> files) {
        LOG.warn(
                "Skipping segment files {}: the index reports live bytes in them, but has no records that refer to them",
                files);
        leaveAlone(files);
    }

    private List<Candidate> candidates(List<SegmentInfo> segments, List<FileRow> files, long floor) {
        Map<Integer, FileRow> rows = new HashMap<>();
        files.forEach(row -> rows.put(row.file(), row));
        AppliedMark durable = index.durable();
        List<Candidate> candidates = new ArrayList<>();
        for (SegmentInfo segment : segments) {
            FileRow row = rows.get(segment.file());
            if (row == null
                    || row.liveBytes() == 0
                    || row.lastRaftIndex() >= floor
                    || !segment.sealed()
                    || (damaged.contains(row.file()) && !dead.mustGo(segment, row)) // it may be repaired by now
                    || DeadFileCleaner.isAhead(row.file(), durable)) {
                continue;
            }
            long bytes = ShardLog.isMoved(row.file()) ? row.movedBytes() : segment.bytes();
            candidates.add(new Candidate(row.file(), bytes, row.liveBytes(), dead.mustGo(segment, row), row.runs()));
        }
        return candidates;
    }

    /** Copies the sound extents. Returns an empty list if the pace stops the rewrite. */
    private List<Move> copy(Rows view, List<ExtentRow> extents, MovedExtents target, Pace pace) {
        List<Move> moves = new ArrayList<>(extents.size());
        ByteBuffer buffer = ByteBuffer.allocate(0);
        for (ExtentRow extent : extents) {
            int length = extent.liveBytes();
            if (!pace.take(length)) {
                return List.of();
            }
            if (buffer.capacity() < length) {
                buffer = ByteBuffer.allocate(length);
            }
            buffer.clear().limit(length);
            try {
                if (reads.read(view, extent, buffer)) {
                    Extent copy = target.copy(extent.partition(), extent.baseOffset(), buffer.position(0));
                    moves.add(new Move(extent, copy));
                } else {
                    LOG.warn("Cannot reclaim a segment file because it contains corrupt records: {}", extent);
                    leaveAlone(Set.of(extent.file()));
                }
            } catch (StorageException e) {
                if (e.kind() != StorageException.Kind.GONE) {
                    throw e;
                }
                // The extent was deleted after the view was taken, and so were all others of its file.
            }
        }
        return moves;
    }

    private void leaveAlone(Set<Integer> files) {
        damaged.addAll(files);
        damagedFiles = damaged.size();
    }

    /** Returns the bytes of extents moved since the start. */
    public long movedBytes() {
        return movedBytes;
    }

    /** Returns the part of {@link #movedBytes} that was moved only to regroup extents by partition. */
    public long regroupedBytes() {
        return regroupedBytes;
    }

    /**
     * Returns the number of files with interleaved partitions in the last pass. Some files always wait until there are
     * enough for a group.
     */
    public int scatteredFiles() {
        return scatteredFiles;
    }

    /** Returns the number of files of moved extents written since the start. */
    public long filesWritten() {
        return filesWritten;
    }

    /** Returns the number of files that are kept because an extent in them is damaged. */
    public int damagedFiles() {
        return damagedFiles;
    }
}
