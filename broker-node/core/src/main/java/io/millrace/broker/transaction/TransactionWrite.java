package io.millrace.broker.transaction;

import io.millrace.broker.produce.JointRequest;
import io.millrace.broker.produce.PlainRecords.Plain;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * One request of a native producer in its transaction.
 *
 * @param records by topic
 * @param group of the positions
 */
public record TransactionWrite(
        Map<String, List<Plain>> records, String group, List<JointRequest.Commit> positions, List<Ack> acks) {
    /** The ack of a leased message. */
    public record Ack(String queue, UUID queueId, int partition, long offset, int attempt) {}
}
