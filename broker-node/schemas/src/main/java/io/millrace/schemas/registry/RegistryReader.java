package io.millrace.schemas.registry;

import com.google.protobuf.ByteString;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.SchemasTopic;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Route;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.ReadSchemasRequest;
import io.millrace.internal.v1.ReadSchemasResponse;
import io.millrace.protocol.Faults;
import io.millrace.record.BatchReader;
import io.millrace.record.Batches;
import io.millrace.record.DecodeLimits;
import io.millrace.replication.Isolation;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.ReadBatches;
import io.millrace.replication.extent.BlockPendingException;
import io.millrace.replication.state.PartitionId;
import io.millrace.schemas.state.RegistryRecord;
import io.millrace.schemas.state.RegistryState;
import io.millrace.schemas.state.StateBuilder;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Reads the topic {@code _schemas} from its leader, and serves such reads to other brokers. Thread safe. */
record RegistryReader(MetadataShard metadata, Partitions partitions, Router router, long maxHeapBytes) {
    static final Duration TIMEOUT = Duration.ofSeconds(10);
    static final String RESOURCE = Topic.resource(SchemasTopic.NAME);

    private static final Duration LOAD_TIMEOUT = Duration.ofMinutes(2);
    private static final int PAGE_BYTES = 1 << 20;
    private static final int MAX_RECORD_BYTES = 8 << 20;
    private static final CallPolicy POLICY =
            CallPolicy.QUICK_FAILOVER.alsoRetrying(fault -> fault.code() == ErrorCode.TOPIC_NOT_READY);

    /** Returns the topic according to this broker's metadata, or null if it is missing or cannot have records yet. */
    @Nullable
    Topic topic(Namespace namespace) {
        Topic topic = metadata.image().topic(namespace.qualify(SchemasTopic.NAME));
        return topic != null && (topic.state() == Topic.State.LIVE || topic.isRestoring()) ? topic : null;
    }

    /** Blocks until it has a view with every record that was acknowledged before the call. */
    RegistryView catchUp(Namespace namespace, RegistryView known) {
        if (topic(namespace) == null) {
            var _ = partitions.currentImage(RESOURCE); // fails at once if the metadata has no leader
            metadata.catchUp();
        }
        Topic topic = topic(namespace);
        if (topic == null) {
            return RegistryView.NO_TOPIC;
        }
        long deadlineNanos = router.deadline(LOAD_TIMEOUT);
        RegistryView view = known.isOf(topic) ? known : RegistryView.NO_TOPIC;
        while (router.clock().getAsLong() - deadlineNanos < 0) {
            ReadSchemasResponse page = read(topic, view, true);
            RegistryView next = extend(topic, view, page);
            if (next != null && next.endOffset() >= page.getEndOffset()) {
                return next;
            }
            view = next == null ? RegistryView.NO_TOPIC : next;
        }
        throw Faults.unavailable(RESOURCE, "The topic changes faster than it can be read.");
    }

    /** Returns a later view without confirming the leader, or null if a single read does not yield one. */
    @Nullable
    RegistryView advance(Topic topic, RegistryView view) {
        ReadSchemasResponse page = read(topic, view, false);
        return page.getNextOffset() >= page.getEndOffset() && page.getEndOffset() > view.endOffset()
                ? extend(topic, view, page)
                : null;
    }

    private ReadSchemasResponse read(Topic topic, RegistryView view, boolean confirm) {
        ReadSchemasRequest request = ReadSchemasRequest.newBuilder()
                .setTopicId(IdBytes.of(topic.id()))
                .setOffset(view.endOffset())
                .setConfirm(confirm)
                .build();
        return router.call(
                CallTarget.partition(topic, 0),
                POLICY,
                PeerServiceGrpc.getReadSchemasMethod(),
                request,
                router.deadline(TIMEOUT));
    }

    /** Returns the view after a page, or null if the topic must be read from its start. */
    private @Nullable RegistryView extend(Topic topic, RegistryView view, ReadSchemasResponse page) {
        var log = new RegistryView.LogVersion(topic.id(), page.getRemovedRecords(), page.getLastEpoch());
        if (view.endOffset() > 0 && (!log.equals(view.log()) || view.endOffset() > page.getEndOffset())) {
            return null;
        }
        RegistryState state = page.getBatches().isEmpty() ? view.state() : apply(view.state().toBuilder(), page);
        return new RegistryView(state, log, page.getNextOffset(), router.clock().getAsLong());
    }

    private RegistryState apply(StateBuilder state, ReadSchemasResponse page) {
        ByteBuffer batches = ByteBuffer.wrap(page.getBatches().toByteArray());
        try (BatchReader records = new BatchReader(DecodeLimits.DEFAULT)) {
            for (Batches.Batch batch : new Batches(batches)) {
                boolean isControl = records.open(batches, batch.position()).isControl();
                while (!isControl && records.next()) {
                    if (records.offset() >= page.getFirstOffset()) {
                        applyRecord(state, records);
                    }
                }
            }
        }
        return state.build();
    }

    private void applyRecord(StateBuilder state, BatchReader record) {
        byte[] key = record.recordBytes() > MAX_RECORD_BYTES ? null : record.key();
        if (key == null) {
            state.skip(record.offset(), "It has no key, or is too large.");
            return;
        }
        byte[] value = record.value();
        state.apply(
                record.offset(),
                new RegistryRecord(ByteString.copyFrom(key), value == null ? null : ByteString.copyFrom(value)));
        if (state.heapBytes() > maxHeapBytes) {
            throw Faults.unavailable(
                    RESOURCE,
                    "Its schemas exceed the cache of " + (maxHeapBytes >> 20) + " MiB. Increase the broker's heap.");
        }
    }

    CompletableFuture<ReadSchemasResponse> serve(ReadSchemasRequest request, CallScope scope) {
        Partitions.Place place = partitions.place(new PartitionId(IdBytes.requested(request.getTopicId()), 0));
        return partitions
                .readable(scope, new Route(place.shard().id(), partitions.image()), request.getConfirm())
                .thenCompose(shard -> loadPage(place, request.getOffset(), scope));
    }

    /** Waits for records that are only in the object store, as they are after a restore. */
    private static CompletableFuture<ReadSchemasResponse> loadPage(
            Partitions.Place place, long offset, CallScope scope) {
        try {
            return CompletableFuture.completedFuture(page(place, offset));
        } catch (FaultException e) {
            BlockPendingException pending = BlockPendingException.of(e);
            if (pending == null || pending.isOutage() || scope.remainingNanos() <= 0) {
                throw e;
            }
            return scope.resume(pending.retry()).thenCompose(loaded -> loadPage(place, offset, scope));
        }
    }

    private static ReadSchemasResponse page(Partitions.Place place, long offset) {
        PartitionStatus before = place.status();
        long first = Math.min(Math.max(offset, before.logStart()), before.logEnd());
        ReadBatches read = place.shard().read(place.id(), first, PAGE_BYTES, Isolation.COMMITTED);
        PartitionStatus status = read.status();
        return ReadSchemasResponse.newBuilder()
                .setBatches(ByteString.copyFrom(read.batches()))
                .setFirstOffset(first)
                .setNextOffset(read.nextOffset())
                .setEndOffset(status.lastStableOffset())
                .setRemovedRecords(status.logEnd() - status.records())
                .setLastEpoch(status.leaderEpoch())
                .build();
    }
}
