package io.millrace.storage.log;

import static io.millrace.storage.StorageException.Kind.CORRUPT;

import io.millrace.storage.Extent;
import io.millrace.storage.FrameLog.Frame;
import io.millrace.storage.LogPosition;
import io.millrace.storage.ShardLog;
import io.millrace.storage.StorageException;
import io.millrace.storage.file.FileOps;
import io.millrace.storage.file.LogFile;
import io.millrace.storage.log.Tail.TailStart;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens the files of a log after a clean shutdown or a crash. Its steps, in order:
 *
 * <ol>
 *   <li>List the files, including those with an incomplete deletion.
 *   <li>Reject a log with missing files. If a file ends before the last applied frame, continue in a new file:
 *       readers of the damaged part get an error, all others are served.
 *   <li>Without direct I/O, write the {@link LastFlush} again.
 *   <li>Scan the frames after the last applied one. Earlier bytes are trusted and not read.
 *   <li>At the first invalid frame, distinguish a torn flush from damage: truncate a torn flush, and treat damage as
 *       {@link OnDamage} says.
 *   <li>Force the remaining bytes, because a stopped process may have written them without a force.
 * </ol>
 *
 * Torn or damaged: a flush begins only after the previous one was forced, and a file is created only after the previous
 * one was forced for the last time. So an invalid frame had been acknowledged, and is damage, in two cases: a later
 * file exists, or a later frame belongs to a flush that began after the invalid frame. In all other cases the frame
 * belongs to the last flush. It is unknown whether that flush had returned, so recovery truncates it. The Raft log
 * knows which frames must exist, and is then compared with the remaining ones.
 *
 * <p>Used once, by one thread.
 */
final class LogRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(LogRecovery.class);

    /** What happens at damage after the last applied frame. */
    enum OnDamage {
        REJECT,
        /** The log ends before the damage, although later frames may have been acknowledged. */
        TRUNCATE
    }

    private final OnDamage onDamage;
    private final Path directory;
    private final FileOps fileOps;
    private final LogPosition from;
    private final TreeMap<Integer, Integer> sizes = new TreeMap<>();
    private final TreeMap<Integer, Integer> moved = new TreeMap<>();
    private final List<Integer> orphans = new ArrayList<>();
    private final List<String> deletions = new ArrayList<>();
    private int lastMoved = ShardLog.FIRST_MOVED_FILE - 1;
    private final FrameTable table = new FrameTable();
    private final ByteBuffer window = FrameScanner.window();

    private final LongConsumer left;

    private int frames;
    private long scannedBytes;
    private long cutBytes;
    private @Nullable String cutReason;
    private int removedFiles;
    private boolean appliedCutShort;
    private boolean truncatedDamage;
    private LogPosition end;

    /** @param left receives the number of bytes left to read, after each frame */
    LogRecovery(Path directory, FileOps fileOps, LogPosition appliedEnd, OnDamage onDamage, LongConsumer left) {
        this.onDamage = onDamage;
        this.left = left;
        this.directory = directory;
        this.fileOps = fileOps;
        this.from = appliedEnd;
        this.end = appliedEnd;
    }

    /**
     * The result of the recovery.
     *
     * @param active the file to continue, opened for writing; null if the next flush creates one
     * @param sizes bytes of each file
     * @param lastMoved the highest number of a file of moved extents that left any trace
     * @param orphans files of moved extents that no row references
     * @param deletions names of files to delete
     * @param damaged whether applied or acknowledged frames are lost
     */
    record Recovered(
            TailStart start,
            @Nullable LogFile active,
            FrameTable frames,
            TreeMap<Integer, Integer> sizes,
            int lastMoved,
            List<Integer> orphans,
            List<String> deletions,
            boolean damaged,
            RecoveryReport report) {
        Recovered withoutDeletions() {
            return new Recovered(start, active, frames, sizes, lastMoved, List.of(), List.of(), damaged, report);
        }
    }

    /**
     * @param liveFiles files that must exist; a file of moved extents that is not in this set is removed. Null:
     *     unknown
     */
    Recovered run(@Nullable Set<Integer> liveFiles) throws IOException {
        listFiles();
        if (liveFiles != null) {
            checkLive(liveFiles);
        }
        checkFiles();
        Scanned last = scanFiles();
        left.accept(0);
        sizes.putAll(moved);
        fileOps.forceDirectory(directory);
        var report = new RecoveryReport(
                from, end, frames, scannedBytes, cutBytes, cutReason, removedFiles + orphans.size(), deletions.size());
        if (truncatedDamage) {
            LOG.warn("{}: the log ends at a corrupt frame: {}", directory, report);
        } else if (cutReason != null) {
            LOG.warn("{}: truncated an incomplete write at the end of the log: {}", directory, report);
        } else if (frames > 0 || removedFiles > 0) {
            LOG.info("{}: {}", directory, report);
        }
        return new Recovered(
                last.start,
                last.active,
                table,
                sizes,
                lastMoved,
                orphans,
                deletions,
                appliedCutShort || truncatedDamage,
                report);
    }

    private void listFiles() throws IOException {
        fileOps.createDirectories(directory);
        for (String name : names()) {
            boolean isDeleted = name.endsWith(SegmentName.SUFFIX + SegmentName.DELETED);
            OptionalInt number = SegmentName.parse(
                    isDeleted ? name.substring(0, name.length() - SegmentName.DELETED.length()) : name);
            if (number.isPresent() && ShardLog.isMoved(number.getAsInt())) {
                lastMoved = Math.max(lastMoved, number.getAsInt());
            }
            if (isDeleted) {
                deletions.add(name);
            } else if (number.isPresent()) {
                (ShardLog.isMoved(number.getAsInt()) ? moved : sizes).put(number.getAsInt(), size(name));
            } else {
                LOG.warn("Ignoring an unexpected file in log directory {}: {}", directory, name);
            }
        }
    }

    /**
     * Returns the names in the directory, after renaming files of earlier releases. Earlier releases wrote the names in
     * the digits of the process' locale. {@link #run} forces the directory later; if a crash reverts a renaming, the
     * next start repeats it.
     */
    private Set<String> names() throws IOException {
        Set<String> names = new HashSet<>(fileOps.list(directory));
        for (String found : List.copyOf(names)) {
            OptionalInt number = SegmentName.parse(found);
            if (number.isEmpty() || found.equals(SegmentName.of(number.getAsInt()))) {
                continue;
            }
            String name = SegmentName.of(number.getAsInt());
            names.remove(found);
            if (names.add(name)) {
                fileOps.rename(directory.resolve(found), directory.resolve(name));
                LOG.info("{}: renamed {} to {}", directory, found, name);
            } else {
                LOG.error(
                        "{} contains both {} and {}. An earlier release created the second file because it did not find the first. Using the second file and leaving the first unchanged",
                        directory,
                        found,
                        name);
            }
        }
        return names;
    }

    private int size(String name) throws IOException {
        try (LogFile file = fileOps.open(directory.resolve(name), FileOps.Access.READ)) {
            long bytes = file.size();
            if (bytes > Integer.MAX_VALUE) {
                throw corrupt(name + " has " + bytes + " bytes, more than the maximum segment size");
            }
            return (int) bytes;
        }
    }

    private void checkLive(Set<Integer> liveFiles) {
        for (int file : liveFiles) {
            if (!sizes.containsKey(file) && !moved.containsKey(file)) {
                throw corrupt(SegmentName.of(file) + " is missing, but contains live data");
            }
        }
        // Their rows were never updated to reference them, or are all deleted. So their bytes are dead, or are stored
        // elsewhere too.
        moved.keySet().stream().filter(file -> !liveFiles.contains(file)).forEach(orphans::add);
        moved.keySet().removeAll(orphans);
    }

    private void checkFiles() {
        Integer size = sizes.get(from.file());
        if (size == null && !from.equals(LogPosition.START)) {
            throw corrupt(SegmentName.of(from.file()) + " is missing, but contains the last applied entry");
        }
        if (size != null && size < from.position()) {
            appliedCutShort = true;
            LOG.error(
                    "{}: {} has {} bytes, but the last applied frame ends at {}: the missing records are lost on"
                            + " this replica, and reading them fails with CORRUPT. New records are written to a new file",
                    directory,
                    SegmentName.of(from.file()),
                    size,
                    from.position());
        }
        if (from.position() % FrameHeader.ALIGNMENT != 0) {
            throw corrupt("the last applied position " + from + " is not at a frame boundary");
        }
        int expected = from.file();
        for (int file : sizes.tailMap(from.file(), true).keySet()) {
            if (file != expected) {
                throw corrupt(SegmentName.of(expected) + " is missing from the sequence of segment files");
            }
            expected++;
        }
    }

    /** The end of the scan, and the file to continue, if there is one. */
    private record Scanned(TailStart start, @Nullable LogFile active) {}

    private Scanned scanFiles() throws IOException {
        if (sizes.isEmpty()) {
            return new Scanned(new TailStart(0, 0, -1, LogPosition.START), null);
        }
        int last = sizes.lastKey();
        int first = from.file();
        if (appliedCutShort) {
            first++;
            if (first > last) {
                return new Scanned(new TailStart(first, 0, sizes.getOrDefault(last, -1), end), null);
            }
        }
        for (int file = first; ; file++) {
            LogFile opened = fileOps.open(directory.resolve(SegmentName.of(file)), FileOps.Access.WRITE);
            boolean goesOn = false;
            try {
                if (file == last && opened.isBuffered()) {
                    LastFlush.writeAgain(opened, file, file == from.file() ? from.position() : 0, window);
                }
                Walk walk = walk(opened, file, file < last);
                scannedBytes += walk.scannedBytes;
                if (walk.headerTorn) {
                    fileOps.delete(directory.resolve(SegmentName.of(file)));
                    sizes.remove(file);
                    removedFiles++;
                    return new Scanned(new TailStart(file, 0, sizes.getOrDefault(file - 1, -1), end), null);
                }
                opened.force(true);
                sizes.put(file, walk.end);
                if (file < sizes.lastKey()) {
                    continue;
                }
                goesOn = !walk.sealed && walk.end % FileOps.ALIGNMENT == 0;
                return goesOn
                        ? new Scanned(new TailStart(file, walk.end, -1, end), opened)
                        : new Scanned(new TailStart(file + 1, 0, walk.end, end), null);
            } finally {
                if (!goesOn) {
                    opened.close();
                }
            }
        }
    }

    /** The result of the scan of one file: valid frames up to {@code end}. */
    private record Walk(int end, boolean sealed, boolean headerTorn, long scannedBytes) {}

    private Walk walk(LogFile opened, int file, boolean fileFollows) throws IOException {
        FrameScanner scanner = new FrameScanner(opened, file, window);
        SegmentHeader header = scanner.fileHeader();
        boolean first = file == from.file() && from.position() > 0;
        if (header == null) {
            if (first) {
                throw corrupt(SegmentName.of(file) + " has no valid file header");
            }
            rejectOrTruncateDamage(scanner, file, 0, "no valid file header", fileFollows);
            cutReason = "no valid file header";
            cutBytes = scanner.size();
            return new Walk(0, false, true, 0);
        }
        if (!first) {
            checkPrevious(file, header);
        }
        int position = Math.max(first ? from.position() : 0, SegmentHeader.BYTES);
        boolean sealed = false;
        long laterBytes = sizes.tailMap(file, false).values().stream()
                .mapToLong(size -> size)
                .sum();
        while (true) {
            FrameScanner.Finding finding = scanner.at(position);
            if (finding instanceof FrameScanner.End) {
                return new Walk(position, sealed, false, scanner.scannedBytes());
            }
            if (finding instanceof FrameScanner.Valid valid && !sealed) {
                take(valid.header());
                sealed = valid.header().kind() == FrameHeader.Kind.FOOTER;
                position = valid.header().end();
                left.accept(scanner.size() - position + laterBytes);
                continue;
            }
            String reason = finding instanceof FrameScanner.Invalid invalid
                    ? invalid.reason()
                    : "unexpected bytes after the footer";
            rejectOrTruncateDamage(scanner, file, position, reason, fileFollows);
            cutReason = reason;
            cutBytes = scanner.size() - position;
            opened.truncate(position);
            return new Walk(position, sealed, false, scanner.scannedBytes());
        }
    }

    /**
     * Checks the length of the previous file. That file was complete when this one was created, and the header records
     * its length.
     */
    private void checkPrevious(int file, SegmentHeader header) {
        int previous = sizes.getOrDefault(file - 1, -1);
        boolean known = appliedCutShort ? file > from.file() + 1 : file > from.file();
        if (known && previous != header.previousBytes()) {
            throw corrupt(SegmentName.of(file - 1) + " has " + previous + " bytes, but had " + header.previousBytes()
                    + " when the next file was created");
        }
    }

    private void take(FrameHeader header) {
        if (header.kind() != FrameHeader.Kind.DATA) {
            return;
        }
        frames++;
        end = new LogPosition(header.file(), header.end());
        Extent payload = new Extent(header.file(), header.position() + FrameHeader.BYTES, header.payloadBytes());
        table.recover(new Frame(header.term(), header.raftIndex(), payload, header.payloadCrc(), end));
    }

    private void rejectOrTruncateDamage(
            FrameScanner scanner, int file, int position, String reason, boolean fileFollows) throws IOException {
        String proof = fileFollows ? "a later segment file exists" : laterFlush(scanner, position);
        if (proof == null) {
            return;
        }
        if (onDamage == OnDamage.REJECT) {
            throw corrupt(SegmentName.of(file) + " at " + position + ": " + reason
                    + "; the data was corrupted after it was fsynced, as " + proof);
        }
        truncatedDamage = true;
        // The newest file goes first, so that a crash leaves no gap in the sequence.
        while (sizes.lastKey() > file) {
            fileOps.delete(directory.resolve(SegmentName.of(sizes.lastKey())));
            fileOps.forceDirectory(directory);
            sizes.remove(sizes.lastKey());
        }
    }

    /** Describes a flush that began after a position, or returns null if there is none. */
    private static @Nullable String laterFlush(FrameScanner scanner, int position) throws IOException {
        for (int at = scanner.nextHeader(position); at >= 0; at = scanner.nextHeader(at + FrameHeader.ALIGNMENT)) {
            FrameHeader later = scanner.header(at);
            if (later != null && later.flushStart() > position) {
                return "a later flush began at " + later.flushStart();
            }
        }
        return null;
    }

    private StorageException corrupt(String what) {
        return new StorageException(CORRUPT, directory + ": " + what);
    }
}
