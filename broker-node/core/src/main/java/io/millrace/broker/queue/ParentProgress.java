package io.millrace.broker.queue;

import io.millrace.internal.v1.ParentProgressResponse;
import io.millrace.replication.state.PartitionId;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Finds out how far a queue has processed the parent of an added partition. Thread safe; never blocks. */
public interface ParentProgress {

    CompletableFuture<ParentProgressResponse> read(PartitionId parent, UUID queue, int child);
}
