package io.millrace.client;

/**
 * The effect of a rewind on one partition: completed messages in the offset range {@code [from, to)} are redelivered.
 * Both values are 0 if there are none.
 *
 * @param skipped how many of these offsets were skipped after a recovery, a restore or a failover
 */
public record QueueRewind(int partition, long from, long to, long skipped) {}
