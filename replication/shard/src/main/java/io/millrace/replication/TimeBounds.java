package io.millrace.replication;

/**
 * How a time divides the records of a partition whose timestamps can be in any order.
 *
 * @param olderEnd no record from this offset on has an earlier timestamp
 * @param hasDeleted whether a deleted record may have had this or a later timestamp
 */
public record TimeBounds(long olderEnd, boolean hasDeleted) {}
