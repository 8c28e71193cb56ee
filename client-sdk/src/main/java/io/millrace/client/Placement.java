package io.millrace.client;

/** How keys map to partitions. */
public enum Placement {
    /**
     * Each partition owns a range of key coordinates. The coordinate is the bit-reversed positive murmur2 hash of the
     * key.
     */
    RANGES,
    /** The positive murmur2 hash modulo the number of partitions, as in Kafka. */
    MODULO,
    /** The producer chooses the partition of each record. */
    CLIENT
}
