package io.millrace.broker.queue.worker;

import org.jspecify.annotations.Nullable;

/**
 * A leased message, for operators.
 *
 * @param reason that of the last settlement
 * @param holder null: no worker has claimed the lease since a leader change
 */
public record UnackedMessage(
        long offset, int attempt, int failures, String reason, long ageMillis, Worker.@Nullable Identity holder) {}
