package io.millrace.schemas.registry;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.SchemasTopic;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.FindSchemaIdsRequest;
import io.millrace.internal.v1.FindSchemaIdsResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.protocol.Faults;
import io.millrace.record.BatchReader;
import io.millrace.record.Batches;
import io.millrace.record.DecodeLimits;
import io.millrace.replication.Isolation;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.extent.BlockPendingException;
import io.millrace.replication.state.PartitionId;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks whether the records of a namespace begin with schema IDs, as they do if it had another registry. It reads
 * small partitions completely, and samples of larger ones. Thread safe.
 */
record RecordedIds(Partitions partitions, Router router) {
    private static final Logger LOG = LoggerFactory.getLogger(RecordedIds.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** The partitions of one shard share this many bytes. Each one reads at least one batch. */
    private static final int SHARD_BYTES = 8 << 20;

    private static final int MAX_PAGE_BYTES = 2 << 20;

    /** The last records are read from this many offsets before the end. */
    private static final int LAST_OFFSETS = 100;

    /** Between its first and last records, a partition gets one sample for each this many bytes of its share. */
    private static final int SAMPLE_BYTES = 128 << 10;

    /** Blocks, and returns true also if a partition cannot be read in time. */
    boolean mayExistIn(Namespace namespace) {
        Map<PartitionId, CallTarget> targets = new HashMap<>();
        for (Topic topic : partitions.image().topics().all()) {
            if (topic.namespace().equals(namespace)
                    && topic.state() == Topic.State.LIVE
                    && !topic.name().equals(SchemasTopic.NAME)) {
                for (int number = 0; number < topic.partitions().size(); number++) {
                    targets.put(new PartitionId(topic.id(), number), CallTarget.partition(topic, number));
                }
            }
        }
        Collection<ItemResult<Boolean>> results = router.await(
                        router.deadline(TIMEOUT),
                        scope -> router.byLeader(
                                scope,
                                targets.keySet(),
                                id -> Objects.requireNonNull(targets.get(id)),
                                CallPolicy.QUICK_FAILOVER,
                                RecordedIds::call))
                .values();
        boolean mayExist = results.stream().anyMatch(result -> result.fault() != null || result.get());
        if (mayExist) {
            LOG.info(
                    "The schema registry of namespace {} does not start at ID 1, because stored records may have IDs of an earlier registry",
                    namespace);
        }
        return mayExist;
    }

    private static CompletableFuture<Map<PartitionId, ItemResult<Boolean>>> call(
            Destination leader, List<PartitionId> ids) {
        FindSchemaIdsRequest.Builder request = FindSchemaIdsRequest.newBuilder();
        ids.forEach(id -> request.addTopicIds(IdBytes.of(id.topic())).addPartitions(id.number()));
        return leader.call(PeerServiceGrpc.getFindSchemaIdsMethod(), request.build())
                .thenApply(response -> Maps.toMap(ids, id -> ItemResult.of(response.getFound())));
    }

    FindSchemaIdsResponse serve(FindSchemaIdsRequest request, long deadlineNanos) {
        int count = Math.min(request.getTopicIdsCount(), request.getPartitionsCount());
        int pageBytes = Math.min(MAX_PAGE_BYTES, 1 + SHARD_BYTES / Math.max(1, count));
        boolean isFound = false;
        for (int i = 0; i < count && !isFound; i++) {
            if (router.clock().getAsLong() - deadlineNanos > 0) {
                throw Faults.failed(ErrorCode.DEADLINE_EXCEEDED, "", "Timed out reading the records.");
            }
            isFound = hasId(
                    new PartitionId(IdBytes.requested(request.getTopicIds(i)), request.getPartitions(i)), pageBytes);
        }
        return FindSchemaIdsResponse.newBuilder().setFound(isFound).build();
    }

    private boolean hasId(PartitionId id, int pageBytes) {
        if (partitions.image().topic(id.topic()) == null) {
            return false;
        }
        Partitions.Place place = partitions.place(id);
        PartitionStatus status = place.status();
        long last = Math.max(status.logStart(), status.logEnd() - LAST_OFFSETS);
        IdSample sample = new IdSample();
        if (last < status.logEnd()) {
            read(place, last, pageBytes, sample);
        }
        // The oldest records come last, because they may be in the object store.
        long samples = Math.min(last - status.logStart(), 1 + pageBytes / SAMPLE_BYTES);
        try {
            for (long i = samples - 1; i >= 0 && !sample.isCertain(); i--) {
                long offset = status.logStart() + (last - status.logStart()) * i / samples;
                read(place, offset, i == 0 ? pageBytes : SAMPLE_BYTES, sample);
            }
        } catch (FaultException e) {
            if (BlockPendingException.of(e) == null) {
                throw e;
            }
        }
        return sample.hasIds();
    }

    private static void read(Partitions.Place place, long offset, int maxBytes, IdSample sample) {
        ByteBuffer batches = ByteBuffer.wrap(ByteString.copyFrom(place.shard()
                        .read(place.id(), offset, maxBytes, Isolation.UNCOMMITTED)
                        .batches())
                .toByteArray());
        try (BatchReader records = new BatchReader(DecodeLimits.DEFAULT)) {
            for (Batches.Batch batch : new Batches(batches)) {
                boolean isControl = records.open(batches, batch.position()).isControl();
                while (!isControl && records.next()) {
                    sample.add(records.key(), records.value());
                    if (sample.isCertain()) {
                        return;
                    }
                }
            }
        }
    }
}
