package io.millrace.storage.clean;

import io.millrace.storage.Extent;
import io.millrace.storage.ExtentReads;
import io.millrace.storage.ExtentSource;
import io.millrace.storage.SegmentMaintenance.MovedExtents;
import io.millrace.storage.StorageException;
import io.millrace.storage.clean.Relocation.Move;
import io.millrace.storage.index.ExtentRow;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Copies verified extents into a file of moved extents. It reads many of them at once. Used for one file, by one thread. */
final class ExtentCopier {
    /** Maximum bytes of the extents that are read at once, unless one is larger. */
    private static final int CHUNK_BYTES = 4 << 20;

    private final ExtentSource source;
    private final ExtentCheck check;
    private final MovedExtents target;
    private final Consumer<ExtentRow> onDamage;
    private final List<Move> moves = new ArrayList<>();
    private ByteBuffer buffer = ByteBuffer.allocate(0);

    /** @param onDamage receives each extent that is not copied because it is damaged */
    ExtentCopier(ExtentSource source, ExtentCheck check, MovedExtents target, Consumer<ExtentRow> onDamage) {
        this.source = source;
        this.check = check;
        this.target = target;
        this.onDamage = onDamage;
    }

    /** Copies the sound extents. Returns an empty list if the pace stops the copy. */
    List<Move> copy(List<ExtentRow> extents, Pace pace) {
        for (int from = 0, to = 0; from < extents.size(); from = to) {
            int bytes = 0;
            do {
                int length = extents.get(to++).liveBytes();
                if (!pace.take(length)) {
                    return List.of();
                }
                bytes += length;
            } while (to < extents.size() && extents.get(to).liveBytes() <= CHUNK_BYTES - bytes);
            if (buffer.capacity() < bytes) {
                buffer = ByteBuffer.allocate(to < extents.size() ? Math.max(bytes, CHUNK_BYTES) : bytes);
            }
            copyChunk(extents.subList(from, to));
        }
        return moves;
    }

    private void copyChunk(List<ExtentRow> extents) {
        ExtentReads reads = new ExtentReads();
        int at = 0;
        for (ExtentRow extent : extents) {
            reads.add(extent.file(), extent.position(), extent.liveBytes(), buffer, at);
            at += extent.liveBytes();
        }
        boolean isLoaded = reads.readFrom(source);
        at = 0;
        for (ExtentRow extent : extents) {
            ByteBuffer bytes = buffer.slice(at, extent.liveBytes());
            at += extent.liveBytes();
            if (!isLoaded && !readAlone(extent, bytes.duplicate())) {
                continue;
            }
            if (check.isSound(extent, bytes)) {
                moves.add(new Move(extent, target.copy(extent.partition(), extent.baseOffset(), bytes)));
            } else {
                onDamage.accept(extent);
            }
        }
    }

    private boolean readAlone(ExtentRow extent, ByteBuffer bytes) {
        try {
            source.read(new Extent(extent.file(), extent.position(), extent.liveBytes()), 0, bytes);
            return true;
        } catch (StorageException e) {
            switch (e.kind()) {
                case IO, CORRUPT -> onDamage.accept(extent);
                case GONE -> {
                    // The extent was deleted after the view was taken, and so were all others of its file.
                }
                default -> throw e;
            }
            return false;
        }
    }
}
