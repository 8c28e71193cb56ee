package io.millrace.it.schema;

import com.google.protobuf.ByteString;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerConfig;
import io.millrace.client.ProducerRecord;
import io.millrace.record.Compression;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResult;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

/** The ways in which a client writes a record to a topic. Each returns when it is stored, or throws the broker's reason. */
enum WritePath {
    PRODUCER,
    COMPRESSING_PRODUCER,
    PUBLISH,
    ATOMIC_PUBLISH,
    TRANSACTION,
    KAFKA,
    KAFKA_TRANSACTION;

    void write(TestBroker broker, MillraceClient client, String topic, byte @Nullable [] value) throws Exception {
        ProducerRecord record = ProducerRecord.of(topic, new byte[1], value);
        switch (this) {
            case PRODUCER -> produce(client, Compression.NONE, record);
            case COMPRESSING_PRODUCER -> produce(client, Compression.LZ4, record);
            case PUBLISH, ATOMIC_PUBLISH -> publish(broker, client, topic, value);
            case TRANSACTION ->
                client.transactions(UUID.randomUUID().toString()).run(open -> open.send(record));
            case KAFKA, KAFKA_TRANSACTION -> produceWithKafka(broker, topic, value);
        }
    }

    private static void produce(MillraceClient client, Compression compression, ProducerRecord record) {
        try (Producer producer = client.newProducer(
                ProducerConfig.builder().compression(compression).build())) {
            producer.send(record).join();
        }
    }

    private void publish(TestBroker broker, MillraceClient client, String topic, byte @Nullable [] value)
            throws IOException {
        PublishRequest.Builder request = PublishRequest.newBuilder().setTopic(topic);
        var record = request.addRecordsBuilder().setKey(ByteString.copyFromUtf8("key"));
        if (value != null) {
            record.setValue(ByteString.copyFrom(value));
        }
        if (this == ATOMIC_PUBLISH) {
            request.addExpectedEndsBuilder()
                    .setOffset(client.admin()
                            .describeTopic(topic)
                            .partitions()
                            .get(0)
                            .logEnd());
        }
        PublishResult result = broker.produce().publish(request.build()).getResults(0);
        if (result.hasError()) {
            throw new IOException(result.getError().getMessage());
        }
    }

    private void produceWithKafka(TestBroker broker, String topic, byte @Nullable [] value) throws Exception {
        Map<String, Object> config = new HashMap<>(
                Map.of("bootstrap.servers", "127.0.0.1:" + broker.port("kafka"), "retry.backoff.ms", "5"));
        if (this == KAFKA_TRANSACTION) {
            config.put("transactional.id", UUID.randomUUID().toString());
        }
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            if (this == KAFKA_TRANSACTION) {
                producer.initTransactions();
                producer.beginTransaction();
            }
            producer.send(new org.apache.kafka.clients.producer.ProducerRecord<>(topic, new byte[1], value))
                    .get();
            if (this == KAFKA_TRANSACTION) {
                producer.commitTransaction();
            }
        }
    }
}
