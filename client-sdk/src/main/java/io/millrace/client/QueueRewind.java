package io.millrace.client;

/**
 * The effect of a rewind on one partition: completed messages in the offset range {@code [from, to)} are redelivered.
 * Both values are 0 if there are none.
 */
public record QueueRewind(int partition, long from, long to) {}
