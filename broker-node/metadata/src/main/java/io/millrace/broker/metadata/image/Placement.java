package io.millrace.broker.metadata.image;

/** How the partition of a key is determined. The order is that of the wire's enums. */
public enum Placement {
    /** Partitions own ranges of the key coordinate. */
    RANGES,
    /** Kafka's murmur2 modulo the number of partitions. */
    MODULO,
    /** Producers choose partitions themselves. */
    CLIENT
}
