package io.millrace.client;

import java.time.Instant;

/**
 * A message of a queue, with its state.
 *
 * @param state {@code waiting}, {@code leased}, {@code dead} or {@code expired}
 * @param ended how its last lease ended: {@code released}, {@code failed}, {@code rejected}, {@code timed_out} or
 *     {@code lost}. It is {@code end_unspecified} if no lease has ended
 * @param message the message; key, value and headers are included only if requested
 * @param changedAt when its state last changed
 * @param dueAt the earliest time of its next delivery, if it is waiting
 */
public record BrowsedMessage(String state, String ended, QueueMessage message, Instant changedAt, Instant dueAt) {}
