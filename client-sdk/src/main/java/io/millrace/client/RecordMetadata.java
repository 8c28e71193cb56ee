package io.millrace.client;

/**
 * The metadata of an acknowledged record, which has been fsynced on a majority of replicas.
 *
 * @param duplicate whether the record was already stored, by an earlier attempt or under the same message id; the
 *     offset is then that of the first copy
 */
public record RecordMetadata(String topic, int partition, long offset, long timestampMillis, boolean duplicate) {}
