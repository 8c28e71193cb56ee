package io.millrace.client.produce;

import io.millrace.client.cluster.TopicImage;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.record.RecordHeader;
import io.millrace.v1.Placement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Selects the partition of a record: the one that the caller sets, or else by key, by message id, or by load. */
final class PartitionChoice {
    private PartitionChoice() {}

    /**
     * @throws FaultException UNKNOWN_PARTITION; INVALID_REQUEST if the topic requires the caller to set a partition,
     *     and none is set
     */
    static int of(
            TopicQueues queues,
            TopicImage image,
            KeyLayout layout,
            int partition,
            byte @Nullable [] key,
            List<RecordHeader> headers) {
        if (partition >= 0) {
            if (!image.hasPartition(partition)) {
                throw Faults.failed(
                        ErrorCode.UNKNOWN_PARTITION,
                        "topic/" + image.name() + "/" + partition,
                        "the partition does not exist; the topic has partitions 0 to " + (image.partitionCount() - 1));
            }
            return partition;
        }
        int byKey = layout.partitionOf(key, headers);
        if (byKey >= 0) {
            return byKey;
        }
        if (image.placement() == Placement.CLIENT) {
            throw Faults.invalid(
                    "topic/" + image.name(),
                    "the topic's placement is CLIENT, so each record must specify a partition");
        }
        return queues.chooseWithoutKey(layout.partitionCount());
    }
}
