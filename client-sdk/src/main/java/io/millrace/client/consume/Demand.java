package io.millrace.client.consume;

import io.millrace.member.PartitionId;

/** How many records the reader accepts from each partition now. It is called with the session's lock held. */
@FunctionalInterface
public interface Demand {
    int of(PartitionId partition);
}
