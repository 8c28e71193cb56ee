package io.millrace.kafka.api;

import io.millrace.broker.fetch.Fetches.FoundOffset;
import io.millrace.broker.fetch.Fetches.StartPoint;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsPartitionResponse;
import org.apache.kafka.common.message.ListOffsetsResponseData.ListOffsetsTopicResponse;

/** Finds the start or end of a partition, or its first record at or after a time. */
record ListOffsets(KafkaCore core) implements Api.Handler<ListOffsetsRequestData> {
    private static final long LATEST = -1;
    private static final long LARGEST_TIME = -3;
    private static final long EARLIEST_LOCAL = -4;

    private static final int FIRST_WITH_EPOCHS = 4;

    @Override
    public CompletableFuture<ListOffsetsResponseData> answer(ListOffsetsRequestData request, Call call) {
        return KafkaCore.run(core.reads(), () -> {
            ListOffsetsResponseData response = new ListOffsetsResponseData();
            for (ListOffsetsTopic topic : request.topics()) {
                ListOffsetsTopicResponse found = new ListOffsetsTopicResponse().setName(topic.name());
                topic.partitions().forEach(partition -> found.partitions().add(find(call, topic.name(), partition)));
                response.topics().add(found);
            }
            return response;
        });
    }

    private ListOffsetsPartitionResponse find(Call call, String topic, ListOffsetsPartition wanted) {
        ListOffsetsPartitionResponse response = new ListOffsetsPartitionResponse()
                .setPartitionIndex(wanted.partitionIndex())
                .setTimestamp(KafkaCore.NONE)
                .setOffset(KafkaCore.NONE)
                .setLeaderEpoch(KafkaCore.NONE);
        short epochError =
                Epochs.error(core, call, core.topic(call, topic), wanted.partitionIndex(), wanted.currentLeaderEpoch());
        if (epochError != KafkaError.NONE) {
            return response.setErrorCode(epochError);
        }
        long time = wanted.timestamp();
        if (time < EARLIEST_LOCAL) {
            return response; // there is no tiered storage: such an offset is undefined
        }
        try {
            Place place = core.core().partitions().place(call.caller(), null, topic, wanted.partitionIndex());
            FoundOffset found = core.core().fetches().find(call.caller(), place, point(time));
            boolean isNone = (time >= 0 || time == LARGEST_TIME) && found.timestampMillis() < 0;
            return isNone
                    ? response // not the end: Java's offsetsForTimes treats any offset as that of a record
                    : response.setOffset(found.offset())
                            .setTimestamp(found.timestampMillis())
                            .setLeaderEpoch(call.version() < FIRST_WITH_EPOCHS ? KafkaCore.NONE : found.leaderEpoch());
        } catch (FaultException e) {
            return response.setErrorCode(ErrorTable.code(e.fault().code(), ErrorTable.Family.READ, false));
        }
    }

    private static StartPoint point(long time) {
        if (time == LATEST) {
            return new StartPoint.AtEnd();
        }
        if (time == LARGEST_TIME) {
            return new StartPoint.AtLargestTime();
        }
        return time < 0 ? new StartPoint.AtStart() : new StartPoint.AtTime(time);
    }
}
