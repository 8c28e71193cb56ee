package io.millrace.broker.produce;

import io.millrace.common.Digests;
import io.millrace.replication.state.Producer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;

/**
 * The identity of a producer's request, so that a retry is stored only once. In each partition its records are one
 * batch, which has this id and sequence.
 *
 * @param producerId an id for which {@link Producer#isNamed} is true
 * @param sequence the lowest bits of the number
 */
public record NumberedRequest(long producerId, int sequence) {
    /** Sequences wrap around, so only those that differ by less have an order. In milliseconds, it is about 12 days. */
    private static final long MAX_GAP = 1L << 30;

    /**
     * Returns the identity of a request. A sequence has 31 bits, so the higher bits of a larger number become part of the id. A
     * current timestamp keeps the id that earlier releases gave it, so that they agree on its retries.
     *
     * @param number not negative
     */
    public static NumberedRequest of(String producer, long number, long nowMillis) {
        if (number <= Integer.MAX_VALUE || Math.abs(number - nowMillis) < MAX_GAP) {
            return new NumberedRequest(id(producer, 0), (int) (number & Integer.MAX_VALUE));
        }
        return new NumberedRequest(id(producer, number / MAX_GAP), (int) (number % MAX_GAP));
    }

    /**
     * Returns 62 bits of a hash. The probability that any two of a million names have the same id is one in nine
     * million.
     */
    private static long id(String producer, long high) {
        MessageDigest digest = Digests.sha256();
        if (high != 0) {
            // No name begins with this byte, which is not UTF-8.
            digest.update(ByteBuffer.allocate(1 + Long.BYTES)
                    .put((byte) 0xff)
                    .putLong(high)
                    .array());
        }
        byte[] hash = digest.digest(producer.getBytes(StandardCharsets.UTF_8));
        return Producer.FIRST_NAMED | (ByteBuffer.wrap(hash).getLong() >>> 2);
    }
}
