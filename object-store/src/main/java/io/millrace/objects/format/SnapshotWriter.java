package io.millrace.objects.format;

import com.github.luben.zstd.Zstd;
import com.google.protobuf.MessageLite;
import io.millrace.common.Digests;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Supplier;

/**
 * Compresses the entries of a snapshot, and uploads each part when it is full. A part is a sequence of zstd frames, each
 * with whole length-delimited entries. Not thread-safe. After a failure the snapshot must be written again.
 */
public final class SnapshotWriter {
    public static final int PART_BYTES = 32 << 20;

    static final int MAX_FRAME_BYTES = 64 << 20;
    private static final int FRAME_BYTES = 1 << 20;
    private static final int LEVEL = 3;

    private final Repository repository;
    private final Supplier<ObjectId> ids;
    private final int partBytes;
    private final ByteArrayOutputStream frame = new ByteArrayOutputStream();
    private final ByteArrayOutputStream part = new ByteArrayOutputStream();
    private final List<SnapshotPart> parts = new ArrayList<>();

    /** @param ids gives a new id for each part */
    public SnapshotWriter(Repository repository, Supplier<ObjectId> ids) {
        this(repository, ids, PART_BYTES);
    }

    SnapshotWriter(Repository repository, Supplier<ObjectId> ids, int partBytes) {
        this.repository = repository;
        this.ids = ids;
        this.partBytes = partBytes;
    }

    public void add(MessageLite entry) {
        if (entry.getSerializedSize() > MAX_FRAME_BYTES - 2 * FRAME_BYTES) {
            throw new IllegalArgumentException(
                    "A snapshot entry of " + entry.getSerializedSize() + " bytes is too large to be restored");
        }
        try {
            entry.writeDelimitedTo(frame);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        if (frame.size() >= FRAME_BYTES) {
            endFrame();
            if (part.size() >= partBytes) {
                upload();
            }
        }
    }

    /** Uploads the rest, and returns all parts. There are none if no entry was added. */
    public List<SnapshotPart> finish() {
        if (frame.size() > 0) {
            endFrame();
        }
        if (part.size() > 0) {
            upload();
        }
        return List.copyOf(parts);
    }

    private void endFrame() {
        part.writeBytes(Zstd.compress(frame.toByteArray(), LEVEL));
        frame.reset();
    }

    private void upload() {
        byte[] bytes = part.toByteArray();
        ObjectId id = ids.get();
        repository.putVerified(repository.snapshotKey(id), ByteBuffer.wrap(bytes));
        parts.add(new SnapshotPart(id, bytes.length, sha256(bytes)));
        part.reset();
    }

    static String sha256(byte[] bytes) {
        return HexFormat.of().formatHex(Digests.sha256().digest(bytes));
    }
}
