package io.millrace.client.member;

/** The number of records of a partition that handlers are processing, and the age of the oldest one. */
public record InProgress(long records, long oldestMillis) {}
