package io.millrace.cli.resume;

import com.google.common.hash.HashFunction;
import com.google.common.hash.Hashing;
import io.millrace.client.Header;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Hashes of records. Bookmark files contain them, so they must be the same in every release. */
final class Fingerprints {
    private static final HashFunction HASH = Hashing.farmHashFingerprint64();

    private Fingerprints() {}

    static long of(byte @Nullable [] key, byte @Nullable [] value, List<Header> headers) {
        long print = with(with(1, key), value);
        for (Header header : headers) {
            print = with(with(print, header.key().getBytes(StandardCharsets.UTF_8)), header.value());
        }
        return print;
    }

    private static long with(long print, byte @Nullable [] bytes) {
        return with(print, bytes == null ? 0 : HASH.hashBytes(bytes).asLong());
    }

    /** Extends a hash by a number. The order of the numbers matters. */
    static long with(long print, long number) {
        long mixed = (print ^ (print >>> 31)) * 0x9E3779B97F4A7C15L + number;
        return (mixed ^ (mixed >>> 29)) * 0xBF58476D1CE4E5B9L;
    }
}
