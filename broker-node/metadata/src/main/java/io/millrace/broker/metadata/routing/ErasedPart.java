package io.millrace.broker.metadata.routing;

/**
 * The result of one step of an erasure in a partition.
 *
 * @param next offset at which the next step continues; {@code end}: the partition is done
 * @param records that were removed
 * @param bytes of those records
 */
public record ErasedPart(long next, long end, long records, long bytes) {}
