package io.millrace.kafka.api.share;

import com.google.common.base.Strings;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicConfig;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.ResponseItems;
import io.millrace.kafka.batch.DeliveryBatches;
import io.millrace.kafka.batch.KafkaRecords;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.ShareFetchResponseData.LeaderIdAndEpoch;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;

/** Settles records of a share session, and acquires the next ones. */
record ShareFetch(KafkaCore core, ShareSessions sessions) implements Api.Handler<ShareFetchRequestData> {
    /** The largest response that is encoded on the event loop. */
    private static final int MAX_INLINE_BYTES = 256 << 10;

    private static final int MAX_THROTTLE_MILLIS = 100;

    @Override
    public CompletableFuture<ShareFetchResponseData> answer(ShareFetchRequestData request, Call call) {
        return sessions.run(call, () -> parse(request)).thenCompose(result -> encode(result, call));
    }

    private ShareRequest parse(ShareFetchRequestData request) {
        Map<PartitionId, List<ShareRequest.Batch>> partitions = new TreeMap<>(ShareRequest.ORDER);
        for (var topic : request.topics()) {
            for (var one : topic.partitions()) {
                List<ShareRequest.Batch> batches = partitions.computeIfAbsent(
                        ShareRequest.partition(topic.topicId(), one.partitionIndex()), any -> new ArrayList<>());
                one.acknowledgementBatches()
                        .forEach(batch -> batches.add(new ShareRequest.Batch(
                                batch.firstOffset(), batch.lastOffset(), batch.acknowledgeTypes())));
            }
        }
        List<PartitionId> forgotten = request.forgottenTopicsData().stream()
                .flatMap(topic ->
                        topic.partitions().stream().map(number -> ShareRequest.partition(topic.topicId(), number)))
                .toList();
        ShareRequest.Fetch fetch = new ShareRequest.Fetch(
                forgotten,
                request.isRenewAck() ? 0 : request.maxRecords(),
                Math.min(request.maxBytes(), core.maxResponseBytes()),
                Math.min(request.maxWaitMs(), core.requestTimeout().toMillis()));
        return new ShareRequest(
                Strings.nullToEmpty(request.groupId()),
                Strings.nullToEmpty(request.memberId()),
                request.shareSessionEpoch(),
                partitions,
                fetch);
    }

    /** The batches are a copy of the records, and have their own memory until they are sent. */
    private CompletableFuture<ShareFetchResponseData> encode(ShareResponse result, Call call) {
        long bytes = result.records().mapToLong(DeliveryBatches::bytes).sum();
        CompletableFuture<Void> granted = new CompletableFuture<>();
        var _ = core.core().admission().admit(call.caller(), Lane.READ, bytes, Runnable::run, grant -> {
            call.held().add(grant);
            granted.complete(null);
        });
        // The queue enforces the quota. A long pause would delay the acknowledgements, until their locks expire.
        int throttleMillis =
                Math.min(MAX_THROTTLE_MILLIS, call.throttles().reads().delayMillis());
        Executor executor = granted.isDone() && bytes <= MAX_INLINE_BYTES ? Runnable::run : core.workers();
        return granted.thenApplyAsync(nothing -> response(result).setThrottleTimeMs(throttleMillis), executor)
                .whenComplete((response, failure) -> result.records()
                        .flatMap(List::stream)
                        .forEach(one -> one.memory().close()));
    }

    private ShareFetchResponseData response(ShareResponse result) {
        var response = new ShareFetchResponseData()
                .setErrorCode(result.error())
                .setErrorMessage(result.message())
                .setAcquisitionLockTimeoutMs(result.lockMillis());
        result.topics().forEach((id, partitions) -> {
            Topic known = core.image().topic(id);
            boolean isAppendTime = known != null
                    && core.core().topics().configs().of(known).timestamps() == TopicConfig.Timestamps.LOG_APPEND_TIME;
            var topic = ResponseItems.sharedTopic().setTopicId(KafkaCore.id(id));
            partitions.forEach((number, one) -> topic.partitions().add(partition(number, one, isAppendTime)));
            response.responses().add(topic);
        });
        return response;
    }

    private static PartitionData partition(int number, ShareResponse.Partition one, boolean isAppendTime) {
        return new PartitionData()
                .setPartitionIndex(number)
                .setErrorCode(ShareResponse.code(one.fetchFault()))
                .setErrorMessage(ShareResponse.text(one.fetchFault()))
                .setAcknowledgeErrorCode(ShareResponse.code(one.acknowledgeFault()))
                .setAcknowledgeErrorMessage(ShareResponse.text(one.acknowledgeFault()))
                .setCurrentLeader(new LeaderIdAndEpoch().setLeaderId(-1).setLeaderEpoch(-1))
                .setRecords(
                        one.records().isEmpty() ? KafkaRecords.none() : DeliveryBatches.of(one.records(), isAppendTime))
                .setAcquiredRecords(Delivery.runs(one.records(), Delivery::failures).stream()
                        .map(ShareFetch::acquired)
                        .toList());
    }

    /** The delivery count comes from the failures, since attempts also count changes of the leader and redrives. */
    private static AcquiredRecords acquired(List<Delivery> run) {
        long first = run.get(0).record().offset();
        return new AcquiredRecords()
                .setFirstOffset(first)
                .setLastOffset(first + run.size() - 1)
                .setDeliveryCount((short) Math.min(Short.MAX_VALUE, run.get(0).failures() + 1));
    }
}
