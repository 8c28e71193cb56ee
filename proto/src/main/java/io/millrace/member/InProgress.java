package io.millrace.member;

/** The number of records of a partition that handlers are processing, the age of the oldest one, and its parked keys. */
public record InProgress(long records, long oldestMillis, long parkedKeys) {}
