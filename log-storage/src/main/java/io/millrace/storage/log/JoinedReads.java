package io.millrace.storage.log;

import io.millrace.storage.Extent;
import io.millrace.storage.ExtentReads.Piece;
import io.millrace.storage.ShardLog;
import io.millrace.storage.file.AlignedBuffers;
import io.millrace.storage.file.FileOps;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Reads small ranges that are near each other in a file with one call, together with the bytes between them. Those
 * belong to other partitions, which a replay needs next, so such reads use the page cache. Thread safe.
 */
final class JoinedReads {
    /** Copying a longer gap costs more than another call. A longer range is read into its target, which saves a copy. */
    private static final int MAX_GAP_BYTES = 16 << 10;

    private static final int WINDOW_BYTES = FileOps.LONG_READ_BYTES - FileOps.ALIGNMENT;

    /** Each thread that is reading has one. */
    private static final AlignedBuffers WINDOWS = new AlignedBuffers(WINDOW_BYTES, 128);

    private final ShardLog log;

    JoinedReads(ShardLog log) {
        this.log = log;
    }

    /** @param pieces ordered by file and position */
    void read(List<Piece> pieces) {
        for (int from = 0, to; from < pieces.size(); from = to) {
            Piece first = pieces.get(from);
            int end = first.end();
            for (to = from + 1; to < pieces.size() && joins(first, end, pieces.get(to)); to++) {
                end = Math.max(end, pieces.get(to).end());
            }
            List<Piece> joined = pieces.subList(from, to);
            Extent range = new Extent(first.file(), first.position(), end - first.position());
            if (joined.size() == 1 || log.isInMemory(range)) {
                joined.forEach(piece -> piece.readFrom(log));
            } else {
                read(range, joined);
            }
        }
    }

    private static boolean joins(Piece first, int end, Piece next) {
        return next.file() == first.file()
                && Math.max(first.length(), next.length()) <= MAX_GAP_BYTES
                && next.position() - end <= MAX_GAP_BYTES
                && next.end() - first.position() <= WINDOW_BYTES;
    }

    private void read(Extent range, List<Piece> pieces) {
        ByteBuffer window = WINDOWS.take();
        try {
            log.read(range, 0, window.clear().limit(range.length()));
            for (Piece piece : pieces) {
                piece.target().put(piece.index(), window, piece.position() - range.position(), piece.length());
            }
        } finally {
            WINDOWS.give(window);
        }
    }

    /** See {@link ShardLog#preload}. */
    void preload(Extent range) {
        for (int at = 0; at < range.length(); at += WINDOW_BYTES) {
            read(range.slice(at, Math.min(WINDOW_BYTES, range.length() - at)), List.of());
        }
    }
}
