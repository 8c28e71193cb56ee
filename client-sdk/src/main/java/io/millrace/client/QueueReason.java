package io.millrace.client;

/**
 * The delivery status of a queue partition.
 *
 * @param kind the status, such as {@code no_workers}, {@code not_due} or {@code all_done}
 * @param waiting the number of unacked messages that the broker has read; the log may contain more
 * @param leased the number of leased messages
 * @param dueInMillis the time until the next delayed message is due, if none is ready
 * @param message a human-readable description
 */
public record QueueReason(int partition, String kind, long waiting, long leased, long dueInMillis, String message) {}
