package io.millrace.cli.resume;

import io.millrace.client.Header;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Hashes of records. Bookmark files contain them, so they must be the same in every release. */
final class Fingerprints {
    private Fingerprints() {}

    static long of(byte @Nullable [] key, byte @Nullable [] value, List<Header> headers) {
        long print = with(with(1, key), value);
        for (Header header : headers) {
            print = with(with(print, header.key().getBytes(StandardCharsets.UTF_8)), header.value());
        }
        return print;
    }

    /** Two checksums with different polynomials give 64 bits, and the JVM computes both quickly from its start. */
    private static long with(long print, byte @Nullable [] bytes) {
        if (bytes == null) {
            return with(print, -1);
        }
        CRC32 high = new CRC32();
        CRC32C low = new CRC32C();
        high.update(bytes);
        low.update(bytes);
        return with(with(print, bytes.length), (high.getValue() << 32) | low.getValue());
    }

    /** Extends a hash by a number. The order of the numbers matters. */
    static long with(long print, long number) {
        long mixed = (print ^ (print >>> 31)) * 0x9E3779B97F4A7C15L + number;
        return (mixed ^ (mixed >>> 29)) * 0xBF58476D1CE4E5B9L;
    }
}
