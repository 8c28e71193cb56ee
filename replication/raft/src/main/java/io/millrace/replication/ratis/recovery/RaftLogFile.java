package io.millrace.replication.ratis.recovery;

import io.millrace.storage.Checksums;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;

/**
 * A segment file of Ratis' log, read completely from disk. Format (SegmentedRaftLogFormat and
 * SegmentedRaftLogOutputStream of Ratis 3.3.1): the eight bytes {@code RaftLog1}, then per entry its length as a
 * varint, the protobuf, and a CRC-32C of both, big-endian; then zeros, preallocated. A closed segment is named
 * {@code log_first-last}, the open one {@code log_inprogress_first}.
 *
 * @param first index by the file's name
 * @param last index by the file's name; -1: the open segment
 * @param entries the valid ones, from the start
 * @param valid the bytes of header and valid entries
 * @param size of the file
 * @param damage the state of the bytes after the valid ones
 */
record RaftLogFile(Path path, long first, long last, List<Entry> entries, ByteBuffer valid, long size, Damage damage) {
    private static final Pattern CLOSED = Pattern.compile("log_(\\d+)-(\\d+)");
    private static final Pattern OPEN = Pattern.compile("log_inprogress_(\\d+)");
    private static final byte[] MAGIC = {'R', 'a', 'f', 't', 'L', 'o', 'g', '1'};
    private static final int CRC_BYTES = 4;
    private static final int SECTOR_BYTES = 512;

    /** The length, the term, the index and the checksum. */
    private static final int MIN_ENTRY_BYTES = 9;

    /** First byte of every entry's protobuf if its term is above 0: field 1 (term), varint. */
    static final byte TERM_TAG = 0x08;

    /** The state of the bytes after the valid entries. */
    enum Damage {
        /** Zeros, or nothing. */
        NONE,
        /** Bytes that are not an entry, and that a crash during the last flush can have left. */
        TORN,
        /**
         * The file was damaged after it was written. Either the file header is invalid, or bytes that are not an entry
         * precede a valid one, and either lack a sector of zeros or precede a later flush.
         */
        DAMAGED
    }

    /** A valid entry and its position. */
    record Entry(LogEntryProto proto, int position) {}

    boolean isOpen() {
        return last < 0;
    }

    int validBytes() {
        return valid.limit();
    }

    /** Returns the bytes of the file up to the end of an entry, or all valid ones if the entry is in a later file. */
    ByteBuffer bytesThrough(long raftIndex) {
        return valid.slice(
                0,
                raftIndex >= lastValid()
                        ? validBytes()
                        : entries.get((int) (raftIndex + 1 - first)).position());
    }

    /** Returns the last valid index in the file; first - 1 if there is none. */
    long lastValid() {
        return first + entries.size() - 1;
    }

    static Path openPath(Path directory, long first) {
        return directory.resolve("log_inprogress_" + first);
    }

    static Path closedPath(Path directory, long first, long last) {
        return directory.resolve("log_" + first + "-" + last);
    }

    /** Parses the name of a segment file; null for any other file. */
    static @Nullable Name name(Path path) {
        String fileName = String.valueOf(path.getFileName());
        Matcher closed = CLOSED.matcher(fileName);
        if (closed.matches()) {
            return new Name(path, Long.parseLong(closed.group(1)), Long.parseLong(closed.group(2)));
        }
        Matcher open = OPEN.matcher(fileName);
        return open.matches() ? new Name(path, Long.parseLong(open.group(1)), -1) : null;
    }

    /** @param last -1: open */
    record Name(Path path, long first, long last) {}

    static RaftLogFile read(Name name) throws IOException {
        return parse(name, Files.readAllBytes(name.path()));
    }

    static RaftLogFile parse(Name name, byte[] contents) {
        ByteBuffer bytes = ByteBuffer.wrap(contents);
        List<Entry> entries = new ArrayList<>();
        int position = magicBytes(bytes);
        if (position == MAGIC.length) {
            for (LogEntryProto entry; (entry = entryAt(bytes, position)) != null; position = bytes.position()) {
                if (entry.getIndex() != name.first() + entries.size()) {
                    break;
                }
                entries.add(new Entry(entry, position));
            }
        }
        return new RaftLogFile(
                name.path(),
                name.first(),
                name.last(),
                entries,
                bytes.slice(0, position),
                contents.length,
                damage(bytes, position, name.first() + entries.size()));
    }

    /** Returns the number of valid bytes of the file header. */
    private static int magicBytes(ByteBuffer bytes) {
        int same = 0;
        while (same < MAGIC.length && same < bytes.limit() && bytes.get(same) == MAGIC[same]) {
            same++;
        }
        return same;
    }

    private static Damage damage(ByteBuffer bytes, int from, long next) {
        if (isBlank(bytes, from, bytes.limit())) {
            return Damage.NONE;
        }
        if (from < MAGIC.length) {
            return Damage.DAMAGED;
        }
        List<Entry> later = laterEntries(bytes, from, next);
        if (later.isEmpty()) {
            return Damage.TORN;
        }
        // The sectors of a flush reach the disk in any order, and Ratis has filled the file with zeros before.
        boolean isOneFlush = later.get(later.size() - 1).proto().getIndex() < next + RaftLogRecovery.MAX_FLUSH_ENTRIES;
        return isOneFlush && hasBlankSector(bytes, from, later.get(0).position()) ? Damage.TORN : Damage.DAMAGED;
    }

    /** Returns the entries after invalid bytes. {@link Escaping} ensures that none of them is part of a record. */
    private static List<Entry> laterEntries(ByteBuffer bytes, int from, long next) {
        List<Entry> later = new ArrayList<>();
        for (int at = from; at < bytes.limit(); at++) {
            LogEntryProto entry = entryAt(bytes, at);
            if (entry != null && entry.getIndex() >= next && entry.getIndex() <= next + (at - from) / MIN_ENTRY_BYTES) {
                later.add(new Entry(entry, at));
                at = bytes.position() - 1;
            }
        }
        return later;
    }

    /** Returns whether a sector that ends in this range has only zeros in it. */
    private static boolean hasBlankSector(ByteBuffer bytes, int from, int to) {
        for (int end = (from / SECTOR_BYTES + 1) * SECTOR_BYTES; end <= to; end += SECTOR_BYTES) {
            if (isBlank(bytes, Math.max(from, end - SECTOR_BYTES), end)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isBlank(ByteBuffer bytes, int from, int to) {
        for (int at = from; at < to; at++) {
            if (bytes.get(at) != 0) {
                return false;
            }
        }
        return true;
    }

    /** Returns the valid entry at a position, and moves the buffer's position after it; else returns null. */
    private static @Nullable LogEntryProto entryAt(ByteBuffer bytes, int position) {
        int length = 0;
        int at = position;
        for (int shift = 0; ; shift += 7) {
            if (at >= bytes.limit() || shift > 28) {
                return null;
            }
            byte b = bytes.get(at++);
            length |= (b & 0x7f) << shift;
            if (b >= 0) {
                break;
            }
        }
        if (length <= 0 || length > bytes.limit() - at - CRC_BYTES || bytes.get(at) != TERM_TAG) {
            return null;
        }
        if (Checksums.crc32c(bytes.slice(position, at + length - position)) != bytes.getInt(at + length)) {
            return null;
        }
        try {
            LogEntryProto entry = LogEntryProto.parseFrom(bytes.slice(at, length));
            bytes.position(at + length + CRC_BYTES);
            return entry;
        } catch (InvalidProtocolBufferException e) {
            return null; // the checksum matched by chance; the following bytes decide
        }
    }
}
