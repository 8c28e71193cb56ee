package io.millrace.broker.produce;

import io.millrace.common.Digests;
import io.millrace.replication.state.Producer;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * The identity of a producer's request, so that a retry is stored only once. In each partition its records are one
 * batch, which has this id and sequence.
 *
 * @param producerId an id for which {@link Producer#isNamed} is true
 * @param sequence the lowest 31 bits of the number
 */
public record NumberedRequest(long producerId, int sequence) {
    /** Returns the identity of a request. {@code number}: not negative. */
    public static NumberedRequest of(String producer, long number) {
        return new NumberedRequest(id(producer), (int) (number & Integer.MAX_VALUE));
    }

    /**
     * Returns 62 bits of a hash. The probability that any two of a million names have the same id is one in nine
     * million.
     */
    private static long id(String producer) {
        byte[] hash = Digests.sha256().digest(producer.getBytes(StandardCharsets.UTF_8));
        return Producer.FIRST_NAMED | (ByteBuffer.wrap(hash).getLong() >>> 2);
    }
}
