package io.millrace.kafka.api.transaction;

import io.millrace.broker.access.Operation;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.replication.read.TransactionReads;
import java.util.LinkedHashSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeProducersResponseData.PartitionResponse;
import org.apache.kafka.common.message.DescribeProducersResponseData.ProducerState;
import org.apache.kafka.common.message.DescribeProducersResponseData.TopicResponse;

/** Lists the idempotent and transactional producers of partitions. As in Kafka, a follower lists those that it knows. */
record DescribeProducers(KafkaCore core) implements Api.Handler<DescribeProducersRequestData> {
    /** Maximum for a whole response. Further producers are left out. */
    private static final int MAX_PRODUCERS = 100_000;

    @Override
    public CompletableFuture<DescribeProducersResponseData> answer(DescribeProducersRequestData request, Call call) {
        return KafkaCore.run(core.bulkCalls(), () -> {
            DescribeProducersResponseData response = new DescribeProducersResponseData();
            int left = MAX_PRODUCERS;
            for (DescribeProducersRequestData.TopicRequest wanted : request.topics()) {
                TopicResponse topic = new TopicResponse().setName(wanted.name());
                response.topics().add(topic);
                for (int number : new LinkedHashSet<>(wanted.partitionIndexes())) {
                    PartitionResponse partition = describe(call, wanted.name(), number, left);
                    left -= partition.activeProducers().size();
                    topic.partitions().add(partition);
                }
            }
            return response;
        });
    }

    private PartitionResponse describe(Call call, String topic, int number, int limit) {
        PartitionResponse response = new PartitionResponse().setPartitionIndex(number);
        try {
            call.caller().requireTopic(Operation.READ, topic);
            Place place = core.core()
                    .partitions()
                    .placeToRead(call.caller(), null, topic, number, shard -> shard.unavailable() == null);
            for (TransactionReads.ActiveProducer one :
                    place.shard().transactions().producers(place.status().handle(), limit)) {
                response.activeProducers()
                        .add(new ProducerState()
                                .setProducerId(one.producerId())
                                .setProducerEpoch(one.epoch())
                                .setLastSequence(one.lastSequence())
                                .setLastTimestamp(TimeUnit.MICROSECONDS.toMillis(
                                        place.shard().time().date(one.timeMicros())))
                                .setCurrentTxnStartOffset(one.firstOffset()));
            }
            return response;
        } catch (FaultException e) {
            return response.setErrorCode(ErrorTable.code(e.fault().code(), ErrorTable.Family.READ, false));
        }
    }
}
