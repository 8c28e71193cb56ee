package io.millrace.kafka.api;

import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.ResponseItems;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.replication.state.EpochStart;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;

/** Returns the end offset of a leader epoch, so that a client detects truncated records. */
record OffsetForLeaderEpoch(KafkaCore core) implements Api.Handler<OffsetForLeaderEpochRequestData> {
    @Override
    public CompletableFuture<OffsetForLeaderEpochResponseData> answer(
            OffsetForLeaderEpochRequestData request, Call call) {
        // Fetches share the threads for reads, so only requests of an ordinary size that await no commit use them.
        int count = request.topics().stream()
                .mapToInt(topic -> 1 + topic.partitions().size())
                .sum();
        Executor ordinary = core.core().fetches().hasFollowerReads() ? core.calls() : core.reads();
        long arrivalNanos = core.nanos().getAsLong();
        return KafkaCore.run(count > KafkaCore.MAX_INLINE_ITEMS ? core.bulkCalls() : ordinary, () -> {
            OffsetForLeaderEpochResponseData response = new OffsetForLeaderEpochResponseData();
            partitions(request)
                    .forEach((topic, partitions) -> response.topics()
                            .add(ResponseItems.epochs()
                                    .setTopic(topic)
                                    .setPartitions(partitions.values().stream()
                                            .map(partition -> find(call, topic, partition, arrivalNanos))
                                            .toList())));
            return response;
        });
    }

    /** Returns the requested partitions by topic and number. Of a repeated one, the last counts. */
    private static Map<String, Map<Integer, OffsetForLeaderPartition>> partitions(
            OffsetForLeaderEpochRequestData request) {
        Map<String, Map<Integer, OffsetForLeaderPartition>> all = new LinkedHashMap<>();
        for (OffsetForLeaderTopic topic : request.topics()) {
            Map<Integer, OffsetForLeaderPartition> partitions =
                    all.computeIfAbsent(topic.topic(), name -> new LinkedHashMap<>());
            topic.partitions().forEach(partition -> partitions.put(partition.partition(), partition));
        }
        return all;
    }

    private EpochEndOffset find(Call call, String topic, OffsetForLeaderPartition wanted, long arrivalNanos) {
        EpochEndOffset response = new EpochEndOffset()
                .setPartition(wanted.partition())
                .setLeaderEpoch(KafkaCore.NONE)
                .setEndOffset(KafkaCore.NONE);
        short error = core.epochError(call, core.topic(call, topic), wanted.partition(), wanted.currentLeaderEpoch());
        if (error != KafkaError.NONE) {
            return response.setErrorCode(error);
        }
        try {
            Place place = core.core().partitions().place(call.caller(), null, topic, wanted.partition());
            long end = place.status().logEnd();
            int current = core.led(place.topic(), wanted.partition()).epoch();
            if (current == KafkaCore.NONE) {
                return response.setErrorCode(KafkaError.NOT_LEADER_OR_FOLLOWER);
            }
            if (wanted.leaderEpoch() == current) {
                end = core.core().fetches().newestStatus(place, arrivalNanos).logEnd();
            }
            // Throws if this broker has lost the leadership meanwhile: the epoch may then be that of its successor.
            var _ = core.core().partitions().place(place.topic(), wanted.partition());
            EpochStart found = end(place.shard().epochs(place.id()), wanted.leaderEpoch(), current, end);
            return response.setLeaderEpoch(found.leaderEpoch()).setEndOffset(found.firstOffset());
        } catch (FaultException e) {
            return response.setErrorCode(ErrorTable.code(e.fault().code(), ErrorTable.Family.READ, false));
        }
    }

    /**
     * Returns the largest epoch that is not above {@code wanted}, with the offset at which the next one starts. Both
     * are -1 if that is undefined: the client then follows its reset policy.
     *
     * @param epochs in ascending order
     * @param current the leader's own epoch, in which no record may have been written yet
     */
    static EpochStart end(List<EpochStart> epochs, int wanted, int current, long logEnd) {
        if (wanted < 0 || wanted > current) {
            return new EpochStart(KafkaCore.NONE, KafkaCore.NONE);
        }
        if (wanted == current) {
            return new EpochStart(wanted, logEnd);
        }
        EpochStart floor = null;
        for (EpochStart epoch : epochs) {
            if (epoch.leaderEpoch() > wanted) {
                return new EpochStart(floor == null ? wanted : floor.leaderEpoch(), epoch.firstOffset());
            }
            floor = epoch;
        }
        return new EpochStart(floor == null ? wanted : floor.leaderEpoch(), logEnd);
    }
}
