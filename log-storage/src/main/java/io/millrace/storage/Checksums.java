package io.millrace.storage;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/** Computes the CRC-32C with which stored data is checked. */
public final class Checksums {

    private Checksums() {}

    public static int crc32c(byte[] bytes) {
        return crc32c(ByteBuffer.wrap(bytes));
    }

    /** Returns the checksum of the bytes from position to limit. Neither changes. */
    public static int crc32c(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes.duplicate());
        return (int) crc.getValue();
    }
}
