package io.millrace.broker.group.state;

import io.millrace.replication.state.PartitionId;

/** A partition and the epoch under which a member owns it. */
public record Held(PartitionId partition, long epoch) {}
