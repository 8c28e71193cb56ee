package io.millrace.bench.compare;

import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.TlsConfig;
import io.millrace.client.TopicPartition;
import java.nio.file.Path;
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

    NativeClient(String bootstrap, @Nullable Path authority) {
        client = Millrace.connect(ClientConfig.builder()
                .bootstrap(bootstrap)
                .tls(authority == null ? null : TlsConfig.of(authority))
                .build());
        producer = client.newProducer();
    }

    MillraceClient library() {
        return client;
    }

    @Override
    public void createTopic(Topic topic) {
        client.admin()
                .createTopic(NewTopic.of(topic.name(), topic.partitions())
                        .replicatedBy(topic.replicas())
                        .configuredBy(topic.settings()));
    }

    @Override
    public int leader(String topic) {
        return client.admin().describeTopic(topic).partitions().get(0).leader();
    }

    @Override
    public void send(String topic, byte @Nullable [] key, byte[] value, Consumer<@Nullable Throwable> done) {
        producer.send(
                new ProducerRecord(topic, null, null, key, value, List.of()), (stored, error) -> done.accept(error));
    }

    @Override
    public void flush() {
        producer.flush();
    }

    @Override
    public Reader read(String topic, IntStream numbers, boolean isFromStart) {
        var consumer = client.newConsumer();
        List<TopicPartition> partitions =
                numbers.mapToObj(number -> new TopicPartition(topic, number)).toList();
        var offsets = isFromStart ? consumer.startOffsets(partitions) : consumer.endOffsets(partitions);
        return new Reader() {
            @Override
            public void start() {
                consumer.assign(partitions);
                offsets.forEach(consumer::seek);
            }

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
