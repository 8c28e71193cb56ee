package io.millrace.broker.rpc.fetch;

import io.millrace.v1.FetchRequest;
import java.util.List;

/**
 * A fetch of one slice. It replaces any earlier fetch of that slice.
 *
 * @param partitions those of the request's parts, in their order
 */
record SliceFetch(PartitionSlice slice, List<SubscribedPartition> partitions, FetchRequest request) {
    /** Whether a part begins after records that were fetched before, and are not sent yet or were discarded. */
    boolean isAhead(int part) {
        SubscribedPartition partition = partitions.get(part);
        return !partition.isDone() && request.getParts(part).getOffset() > partition.next();
    }
}
