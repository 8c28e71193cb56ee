package io.millrace.it.overload;

import static io.millrace.it.overload.LoadClients.send;
import static io.millrace.it.overload.LoadClients.stream;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Misbehaving clients of the Kafka port. They share one thread and their request bytes. */
public final class KafkaLoad implements AutoCloseable {
    private static final int MIB = 1 << 20;

    private enum Behaviour {
        ANNOUNCES_A_REQUEST,
        STALLS_IN_A_REQUEST,
        TRICKLES,
        SENDS_THE_LARGEST_REQUESTS,
        SENDS_MANY_ELEMENTS,
        SENDS_BATCHES_THAT_EXPAND,
        FLOODS_WITH_SMALL_BATCHES,
        PIPELINES_WITHOUT_READING,
        JOINS_WITH_LARGE_METADATA,
        WAITS_ON_MANY_PARTITIONS,
        FETCHES_WITHOUT_READING,
        FETCHES_AND_READS_SLOWLY,
        FETCHES_THE_LARGEST_RECORDS
    }

    private final LoadTarget target;
    private final String user;

    /** Just below the limit for a heap of 256 MiB. */
    private final ByteBuf largest = frame(9, produce(Compression.NONE, 2, 15 * MIB));

    private final ByteBuf expanding = frame(9, produce(Compression.zstd().build(), 1, MIB));
    private final ByteBuf small = frame(9, produce(Compression.NONE, 1, 100));
    private final ByteBuf manyElements = frame(
            9,
            new MetadataRequestData()
                    .setAllowAutoTopicCreation(false)
                    .setTopics(IntStream.range(0, 100_000)
                            .mapToObj(i -> new MetadataRequestTopic().setName("t" + i))
                            .toList()));
    private final ByteBuf pipelined =
            shared(Unpooled.wrappedBuffer(Collections.nCopies(4_000, frame(0, new ApiVersionsRequestData())).stream()
                            .map(ByteBuf::duplicate)
                            .toArray(ByteBuf[]::new))
                    .nioBuffer());
    private final ByteBuf join = frame(3, join());
    private final ByteBuf longPoll = frame(12, fetch(GrpcLoad.SMALL, 10_000).setMinBytes(MIB));
    private final ByteBuf fetch = frame(12, fetch(GrpcLoad.BACKLOG, 1));
    private final LoadClients clients;

    /** Starts the clients, which stop after {@code time} at the latest. {@link GrpcLoad#prepare} must have run. */
    public KafkaLoad(LoadTarget target, String user, int count, Duration time) throws IOException {
        this.target = target;
        this.user = user;
        SslContextBuilder tls = target.tls();
        this.clients = new LoadClients(target, tls == null ? null : tls.build(), count, time, this::misbehave);
    }

    private void misbehave(Channel connection, int number) {
        if (target.authorization(number) != null) {
            byte[] login = ("\0" + user + "\0" + target.token()).getBytes(StandardCharsets.UTF_8);
            send(connection, frame(1, new SaslHandshakeRequestData().setMechanism("PLAIN")));
            send(connection, frame(1, new SaslAuthenticateRequestData().setAuthBytes(login)));
        }
        switch (Behaviour.values()[number % Behaviour.values().length]) {
            case ANNOUNCES_A_REQUEST -> send(connection, largest.slice(0, 12));
            case STALLS_IN_A_REQUEST -> stream(connection, largest.slice(0, largest.readableBytes() - 1), () -> {});
            case TRICKLES ->
                stream(
                        connection,
                        largest.slice(0, MIB),
                        () -> LoadClients.every(connection, 100, () -> send(connection, largest.slice(MIB, 1))));
            case SENDS_THE_LARGEST_REQUESTS -> repeat(connection, largest);
            case SENDS_MANY_ELEMENTS -> repeat(connection, manyElements);
            case SENDS_BATCHES_THAT_EXPAND -> repeat(connection, expanding);
            case FLOODS_WITH_SMALL_BATCHES -> repeat(connection, small);
            case PIPELINES_WITHOUT_READING -> {
                connection.config().setAutoRead(false);
                repeat(connection, pipelined);
            }
            case JOINS_WITH_LARGE_METADATA -> repeat(connection, join);
            case WAITS_ON_MANY_PARTITIONS -> repeat(connection, longPoll);
            case FETCHES_WITHOUT_READING -> {
                connection.config().setAutoRead(false);
                repeat(connection, fetch);
            }
            case FETCHES_AND_READS_SLOWLY -> {
                connection.config().setAutoRead(false);
                LoadClients.every(connection, 500, connection::read);
                repeat(connection, fetch);
            }
            case FETCHES_THE_LARGEST_RECORDS -> repeat(connection, fetch);
        }
    }

    private static void repeat(Channel connection, ByteBuf bytes) {
        stream(connection, bytes, () -> {
            var _ = connection.eventLoop().schedule(() -> repeat(connection, bytes), 20, TimeUnit.MILLISECONDS);
        });
    }

    private static ProduceRequestData produce(Compression compression, int batches, int bytes) {
        MemoryRecords batch =
                MemoryRecords.withRecords(compression, new SimpleRecord(System.currentTimeMillis(), new byte[bytes]));
        ProduceRequestData request =
                new ProduceRequestData().setAcks((short) -1).setTimeoutMs(30_000);
        request.topicData()
                .add(new TopicProduceData()
                        .setName(GrpcLoad.SINK)
                        .setPartitionData(IntStream.range(0, batches)
                                .mapToObj(i ->
                                        new PartitionProduceData().setIndex(i).setRecords(batch))
                                .toList()));
        return request;
    }

    static JoinGroupRequestData join() {
        JoinGroupRequestData request = new JoinGroupRequestData()
                .setGroupId("load")
                .setProtocolType("consumer")
                .setSessionTimeoutMs(30_000)
                .setRebalanceTimeoutMs(30_000);
        request.protocols().add(new JoinGroupRequestProtocol().setName("range").setMetadata(new byte[900_000]));
        return request;
    }

    private static FetchRequestData fetch(String topic, int repeats) {
        return new FetchRequestData()
                .setMinBytes(1)
                .setMaxWaitMs(30_000)
                .setTopics(List.of(new FetchTopic()
                        .setTopic(topic)
                        .setPartitions(
                                Collections.nCopies(repeats, new FetchPartition().setPartitionMaxBytes(50 * MIB)))));
    }

    static ByteBuf frame(int version, ApiMessage request) {
        RequestHeaderData header = new RequestHeaderData()
                .setRequestApiKey(request.apiKey())
                .setRequestApiVersion((short) version)
                .setClientId("load");
        short headerVersion = ApiKeys.forId(request.apiKey()).requestHeaderVersion((short) version);
        ByteBuffer bytes = RequestUtils.serialize(header, headerVersion, request, (short) version);
        return shared(ByteBuffer.allocate(Integer.BYTES).putInt(0, bytes.remaining()), bytes);
    }

    private static ByteBuf shared(ByteBuffer... parts) {
        ByteBuf joined = Unpooled.wrappedBuffer(parts);
        ByteBuffer direct = ByteBuffer.allocateDirect(joined.readableBytes());
        joined.readBytes(direct);
        return Unpooled.unreleasableBuffer(Unpooled.wrappedBuffer(direct.flip()));
    }

    @Override
    public void close() {
        clients.close();
    }

    /** A well-behaved client: Kafka's producer and consumer with their default settings. */
    public static final class RoundTrip implements AutoCloseable {
        private static final TopicPartition PARTITION = new TopicPartition("kafka-small", 0);
        private static final Duration TIMEOUT = Duration.ofSeconds(30);

        private final KafkaProducer<byte[], byte[]> producer;
        private final KafkaConsumer<byte[], byte[]> consumer;

        public RoundTrip(LoadTarget target, String user) {
            Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", "localhost:" + target.port()));
            if (target.authority() != null) {
                config.putAll(Map.of(
                        "security.protocol", "SASL_SSL",
                        "ssl.truststore.type", "PEM",
                        "ssl.truststore.location", target.authority().toString(),
                        "sasl.mechanism", "PLAIN",
                        "sasl.jaas.config",
                                "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"" + user
                                        + "\" password=\"" + target.token() + "\";"));
            }
            producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
            consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer());
            consumer.assign(List.of(PARTITION));
            consumer.seek(PARTITION, 0);
        }

        /** Publishes a small record and reads it back; throws if either fails. */
        public void run() throws InterruptedException, ExecutionException, TimeoutException {
            long offset = producer.send(new ProducerRecord<>(PARTITION.topic(), 0, null, new byte[100]))
                    .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                    .offset();
            ConsumerRecords<byte[], byte[]> records = consumer.poll(TIMEOUT);
            assertThat(records).extracting(ConsumerRecord::offset).containsExactly(offset);
        }

        @Override
        public void close() {
            producer.close(Duration.ZERO);
            consumer.close();
        }
    }
}
