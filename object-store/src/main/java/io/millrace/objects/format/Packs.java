package io.millrace.objects.format;

import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.backup.v1.PackIndex;
import io.millrace.objects.store.ObjectStore;
import io.millrace.objects.store.ObjectStoreException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** The layout of a pack: a header, blocks, the index and a trailer. */
public final class Packs {
    /** {@code MRPK}. */
    static final int MAGIC = 0x4d52504b;

    static final int HEADER_BYTES = 8;
    static final int TRAILER_BYTES = 12;

    private static final int MAX_INDEX_BYTES = 2 * PackWriter.TARGET_BYTES;

    private Packs() {}

    /** Returns the CRC-32C of the remaining bytes, as the index has it for a block. */
    public static int checksum(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate());
        return (int) crc.getValue();
    }

    /** Reads and verifies the index of a pack, in three requests. */
    static PackIndex index(ObjectStore store, String key, long size) {
        if (size < HEADER_BYTES + TRAILER_BYTES) {
            throw ObjectStoreException.truncated(key, HEADER_BYTES + TRAILER_BYTES);
        }
        ByteBuffer header = ByteBuffer.wrap(store.get(key, 0, HEADER_BYTES));
        if (header.getInt() != MAGIC) {
            throw ObjectStoreException.damaged(key, "it has no pack header");
        }
        // The header has no checksum. A pack of a newer format is only named by a manifest that is refused earlier.
        if (header.getInt() != Repository.FORMAT) {
            throw ObjectStoreException.damaged(key, "its header has an unknown format");
        }
        ByteBuffer trailer = ByteBuffer.wrap(store.get(key, size - TRAILER_BYTES, TRAILER_BYTES));
        int length = trailer.getInt();
        int checksum = trailer.getInt();
        long position = size - TRAILER_BYTES - length;
        if (trailer.getInt() != MAGIC || length < 0 || length > MAX_INDEX_BYTES || position < HEADER_BYTES) {
            throw ObjectStoreException.damaged(key, "it has no pack trailer, so it may be truncated");
        }
        byte[] index = length == 0 ? new byte[0] : store.get(key, position, length);
        if (checksum(ByteBuffer.wrap(index)) != checksum) {
            throw ObjectStoreException.damaged(key, "the checksum of its index does not match");
        }
        try {
            return PackIndex.parseFrom(index);
        } catch (InvalidProtocolBufferException e) {
            throw ObjectStoreException.damaged(key, "its index cannot be parsed");
        }
    }
}
