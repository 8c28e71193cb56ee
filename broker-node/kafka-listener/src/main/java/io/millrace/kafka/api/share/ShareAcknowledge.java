package io.millrace.kafka.api.share;

import com.google.common.base.Strings;
import io.millrace.error.Fault;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.ResponseItems;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.LeaderIdAndEpoch;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData.PartitionData;
import org.jspecify.annotations.Nullable;

/** Settles records of a share session, and answers when that is stored. */
record ShareAcknowledge(ShareSessions sessions) implements Api.Handler<ShareAcknowledgeRequestData> {

    @Override
    public CompletableFuture<ShareAcknowledgeResponseData> answer(ShareAcknowledgeRequestData request, Call call) {
        return sessions.run(call, () -> parse(request)).thenApply(ShareAcknowledge::response);
    }

    private static ShareRequest parse(ShareAcknowledgeRequestData request) {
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
        return new ShareRequest(
                Strings.nullToEmpty(request.groupId()),
                Strings.nullToEmpty(request.memberId()),
                request.shareSessionEpoch(),
                partitions,
                null);
    }

    private static ShareAcknowledgeResponseData response(ShareResponse result) {
        var response = new ShareAcknowledgeResponseData()
                .setErrorCode(result.error())
                .setErrorMessage(result.message())
                .setAcquisitionLockTimeoutMs(result.lockMillis());
        result.topics().forEach((id, partitions) -> {
            var topic = ResponseItems.acknowledgedTopic().setTopicId(KafkaCore.id(id));
            partitions.forEach((number, one) -> topic.partitions().add(partition(number, one.acknowledgeFault())));
            response.responses().add(topic);
        });
        return response;
    }

    private static PartitionData partition(int number, @Nullable Fault fault) {
        return new PartitionData()
                .setPartitionIndex(number)
                .setErrorCode(ShareResponse.code(fault))
                .setErrorMessage(ShareResponse.text(fault))
                .setCurrentLeader(new LeaderIdAndEpoch().setLeaderId(-1).setLeaderEpoch(-1));
    }
}
