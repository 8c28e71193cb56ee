package io.millrace.broker.produce;

import com.google.protobuf.UnsafeByteOperations;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.error.Effect;
import io.millrace.internal.v1.AppendSchemasRequest;
import io.millrace.internal.v1.AppendSchemasResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.record.BatchHeader;
import io.millrace.replication.state.PartitionId;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/** Appends the records of the schema registry at the leader of its topic. Checks no ACLs. Thread safe; does not block. */
public final class SchemaAppends {
    private static final CallPolicy POLICY = CallPolicy.retrying(
                    fault -> fault.code().isRetryable() && fault.effect() == Effect.NOT_WRITTEN)
            .withShortAttempts();

    private final Appends appends;
    private final Router router;

    /** Also registers the handler for the batches of other brokers. */
    public SchemaAppends(Appends appends, Router router) {
        this.appends = appends;
        this.router = router;
        router.handlers().registerAsync(PeerServiceGrpc.getAppendSchemasMethod(), this::appendHere);
    }

    /**
     * Appends a batch without a producer, and returns the new log end. The call is repeated only while the batch is
     * certainly not stored.
     */
    public CompletableFuture<Long> append(CallScope scope, Topic topic, ByteBuffer batch, long expectedEnd) {
        long end = expectedEnd + BatchHeader.read(batch, batch.position()).recordCount();
        AppendSchemasRequest request = AppendSchemasRequest.newBuilder()
                .setTopicId(IdBytes.of(topic.id()))
                .setBatch(UnsafeByteOperations.unsafeWrap(batch))
                .setExpectedEnd(expectedEnd)
                .build();
        return router.atLeader(
                        scope,
                        CallTarget.partition(topic, 0),
                        POLICY,
                        leader -> leader.call(PeerServiceGrpc.getAppendSchemasMethod(), request))
                .thenApply(stored -> end);
    }

    /** Returns the leader epoch of the topic's partition. It is current after a call to the leader. */
    public long epoch(Topic topic) {
        Partitions partitions = appends.partitions();
        Topic.Partition partition =
                Partitions.asOf(partitions.image(), topic).partitions().get(0);
        return partition.epochBase()
                + Math.max(0, partitions.leader(partition.shard()).term());
    }

    private CompletableFuture<AppendSchemasResponse> appendHere(AppendSchemasRequest request, CallScope scope) {
        Place place = appends.partitions().place(new PartitionId(IdBytes.requested(request.getTopicId()), 0));
        Appends.Received received = new Appends.Received(
                place, ByteBuffer.wrap(request.getBatch().toByteArray()), request.getExpectedEnd());
        return scope.resumeByDeadline(appends.appendAsRegistry(received, scope.deadlineNanos()), place.resource())
                .thenApply(stored -> AppendSchemasResponse.getDefaultInstance());
    }
}
