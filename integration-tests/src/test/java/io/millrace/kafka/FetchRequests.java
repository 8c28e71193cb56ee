package io.millrace.kafka;

import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.v1.TopicDescription;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;

/** Builds single Fetch requests, and the records that they read. */
final class FetchRequests {
    private FetchRequests() {}

    /** Returns a request that does not wait, for partitions at one offset. */
    static FetchRequestData request(TopicDescription topic, long offset, int... partitions) {
        return new FetchRequestData()
                .setMinBytes(1)
                .setTopics(List.of(new FetchTopic()
                        .setTopic(topic.getName())
                        .setTopicId(id(topic))
                        .setPartitions(IntStream.of(partitions)
                                .mapToObj(number -> new FetchPartition()
                                        .setPartition(number)
                                        .setFetchOffset(offset)
                                        .setPartitionMaxBytes(1 << 20))
                                .toList())));
    }

    static Uuid id(TopicDescription topic) {
        ByteBuffer bytes = topic.getId().asReadOnlyByteBuffer();
        return new Uuid(bytes.getLong(), bytes.getLong());
    }

    static List<PartitionData> partitions(FetchResponseData response) {
        return response.responses().stream()
                .flatMap(topic -> topic.partitions().stream())
                .toList();
    }

    static void append(TestBroker leader, String topic, int partition, int valueBytes) {
        BatchBuilder batch = new BatchBuilder(256);
        batch.append(1_000, null, new byte[valueBytes]);
        Place place = leader.broker.core().partitions().place(Caller.BROKER, null, topic, partition);
        place.shard()
                .append(place.id(), batch.build(Compression.NONE), System.nanoTime() + TimeUnit.MINUTES.toNanos(1))
                .join();
    }
}
