package io.millrace.broker.share;

import io.millrace.replication.state.queue.QueueChange.Kind;

/** What a consumer does with the records of a partition from {@code from} (inclusive) to {@code to} (exclusive). */
public record Acknowledgement(long from, long to, Kind kind) {}
