package io.millrace.bench.compare;

import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Millrace's Java client, with its defaults. */
final class NativeClient implements Client {
    private final MillraceClient client;
    private final Producer producer;

    NativeClient(String bootstrap) {
        client = Millrace.connect(bootstrap);
        producer = client.newProducer();
    }

    @Override
    public void createTopic(String topic) {
        client.admin().createTopic(NewTopic.of(topic, PARTITIONS).replicatedBy(REPLICAS));
    }

    @Override
    public void deleteTopic(String topic) {
        client.admin().deleteTopic(topic);
    }

    @Override
    public int leader(String topic) {
        return client.admin().describeTopic(topic).partitions().get(0).leader();
    }

    @Override
    public void send(String topic, @Nullable Integer partition, byte[] value, Consumer<@Nullable Throwable> done) {
        producer.send(
                new ProducerRecord(topic, partition, null, null, value, List.of()),
                (stored, error) -> done.accept(error));
    }

    @Override
    public void flush() {
        producer.flush();
    }

    @Override
    public Reader read(String topic, boolean isFromStart) {
        var consumer = client.newConsumer();
        List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(number -> new TopicPartition(topic, number))
                .toList();
        consumer.assign(partitions);
        if (isFromStart) {
            consumer.seekToStart(partitions);
        } else {
            consumer.seekToEnd(partitions);
        }
        return new Reader() {
            @Override
            public void poll(Consumer<byte[]> sink) {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(record -> sink.accept(Objects.requireNonNull(record.value())));
            }

            @Override
            public void close() {
                consumer.close();
            }
        };
    }

    @Override
    public void close() {
        producer.close();
        client.close();
    }
}
