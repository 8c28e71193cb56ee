package io.millrace.client.produce;

import io.millrace.error.Fault;
import io.millrace.v1.ProduceResult;
import io.millrace.v1.RepeatedRecord;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Completes batches: it reports the results of their records and then releases their memory. Each batch is completed
 * once.
 */
record BatchEnds(Settlement settlement, BatchSource batches) {
    void delivered(PartitionQueue queue, OutboundBatch batch, ProduceResult result) {
        endOnce(batch);
        settlement.delivered(
                queue.topic(),
                queue.partition(),
                result.getBaseOffset(),
                result.getDuplicate(),
                repeated(result),
                batch.slots(),
                batch.timestamps(),
                batch.recordCount());
        batches.end(batch, true);
    }

    private static Map<Integer, Long> repeated(ProduceResult result) {
        return result.getRepeatedCount() == 0
                ? Map.of()
                : result.getRepeatedList().stream()
                        .collect(Collectors.toMap(RepeatedRecord::getIndex, RepeatedRecord::getOffset));
    }

    void failed(OutboundBatch batch, Fault fault) {
        endOnce(batch);
        settlement.failed(fault, batch.slots(), batch.recordCount());
        batches.end(batch, false);
    }

    private static void endOnce(OutboundBatch batch) {
        if (batch.ended()) {
            throw new IllegalStateException("the producer batch was already completed");
        }
        batch.end();
    }
}
