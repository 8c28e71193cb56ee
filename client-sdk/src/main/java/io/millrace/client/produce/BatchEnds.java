package io.millrace.client.produce;

import io.millrace.error.Fault;
import io.millrace.v1.ProduceResult;
import io.millrace.v1.RepeatedRecord;
import java.util.Map;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Completes batches: it reports the results of their records and then releases their memory. Each batch is completed
 * once.
 */
record BatchEnds(Settlement settlement, BatchSource batches) {
    private static final Logger LOG = LoggerFactory.getLogger(BatchEnds.class);

    void delivered(PartitionQueue queue, OutboundBatch batch, ProduceResult result) {
        endOnce(batch);
        try {
            settlement.delivered(
                    queue.topic(),
                    queue.partition(),
                    result.getBaseOffset(),
                    result.getDuplicate(),
                    repeated(result),
                    batch.slots(),
                    batch.timestamps(),
                    batch.recordCount());
        } catch (RuntimeException e) {
            LOG.error("Error in a send callback for {}; the records were stored", queue, e);
        }
        batches.end(batch, batch.isReusable());
    }

    private static Map<Integer, Long> repeated(ProduceResult result) {
        return result.getRepeatedCount() == 0
                ? Map.of()
                : result.getRepeatedList().stream()
                        .collect(Collectors.toMap(RepeatedRecord::getIndex, RepeatedRecord::getOffset));
    }

    void failed(OutboundBatch batch, Fault fault, boolean neverSent) {
        endOnce(batch);
        try {
            settlement.failed(fault, batch.slots(), batch.recordCount());
        } catch (RuntimeException e) {
            LOG.error("Error in a send callback while reporting {}", fault, e);
        }
        // The transport may still read a batch that was sent. Its memory is not reused but garbage collected.
        batches.end(batch, neverSent);
    }

    private static void endOnce(OutboundBatch batch) {
        if (batch.ended()) {
            throw new IllegalStateException("the producer batch was already completed");
        }
        batch.end();
    }
}
