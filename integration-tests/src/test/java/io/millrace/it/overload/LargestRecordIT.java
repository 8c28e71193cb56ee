package io.millrace.it.overload;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.record.BatchBuilder;
import io.millrace.record.BatchHeader;
import io.millrace.record.Compression;
import io.millrace.testing.FullStage;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ProducePart;
import io.millrace.v1.ProduceRequest;
import io.millrace.v1.ProduceResult;
import io.millrace.v1.ProduceServiceGrpc;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.xerial.snappy.Snappy;

/** A broker with a heap of 256 MiB stores a compressed record that is nearly as large as a batch may expand. */
@FullStage
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class LargestRecordIT {
    private static final int RECORD_BYTES = 62 << 20;
    private static final int LENGTH_POSITION = 8;
    private static final int ATTRIBUTES_POSITION = 21;
    private static final short SNAPPY = 2;

    @TempDir
    Path directory;

    @Test
    void aReadAsJsonIsRefusedAndTheBrokerStaysUp() throws Exception {
        try (ForkedBroker broker = ForkedBroker.in(directory)
                .heap("256m")
                .with("--set=kafka.port=0")
                .start()) {
            produce(broker);
            assertThat(subscribe(broker, false)).contains("BATCH_TOO_LARGE", "Use gRPC");
            assertThat(subscribe(broker, true)).contains("\"offset\":\"0\"");
        }
    }

    @Test
    void aSnappyBlockThatTwoReadersCouldNotHoldIsRefused() throws Exception {
        try (ForkedBroker broker = ForkedBroker.in(directory).heap("256m").start()) {
            call(broker, "AdminService/CreateTopic", "{'name': 'large', 'partitions': 1}");
            assertThat(produceOneBlock(broker, RECORD_BYTES).getError().getCode())
                    .isEqualTo(ErrorCode.BATCH_EXPANDS_TOO_FAR);
            assertThat(produceOneBlock(broker, 16 << 20).hasError()).isFalse();
        }
    }

    /** Sends a batch whose records are one snappy block without framing. */
    private static ProduceResult produceOneBlock(ForkedBroker broker, int valueBytes) throws Exception {
        BatchBuilder builder = new BatchBuilder(0);
        builder.append(1, null, new byte[valueBytes]);
        ByteBuffer plain = builder.build(Compression.NONE);
        byte[] block = new byte[Snappy.maxCompressedLength(plain.remaining())];
        int start = plain.arrayOffset() + plain.position();
        int length = Snappy.compress(
                plain.array(), start + BatchHeader.SIZE, plain.remaining() - BatchHeader.SIZE, block, 0);
        ByteBuffer batch = ByteBuffer.allocate(BatchHeader.SIZE + length)
                .put(plain.array(), start, BatchHeader.SIZE)
                .put(block, 0, length)
                .putInt(LENGTH_POSITION, BatchHeader.SIZE + length - LENGTH_POSITION - Integer.BYTES)
                .putShort(ATTRIBUTES_POSITION, SNAPPY)
                .flip();
        BatchHeader.writeMaxTimestamp(batch, 0, 1); // for the CRC
        ManagedChannel channel = ManagedChannelBuilder.forTarget(broker.bootstrap())
                .usePlaintext()
                .build();
        try {
            var stream = ProduceServiceGrpc.newBlockingV2Stub(channel).produce();
            stream.write(ProduceRequest.newBuilder()
                    .addParts(ProducePart.newBuilder().setTopic("large").setBatch(ByteString.copyFrom(batch)))
                    .build());
            return stream.read().getResults(0);
        } finally {
            channel.shutdownNow();
        }
    }

    private static void produce(ForkedBroker broker) throws Exception {
        Map<String, Object> config = Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + broker.port("kafkaPort"),
                "compression.type",
                "snappy",
                "max.request.size",
                2 * RECORD_BYTES,
                "buffer.memory",
                2L * RECORD_BYTES);
        try (var producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer())) {
            producer.send(new ProducerRecord<>("large", new byte[RECORD_BYTES])).get(2, TimeUnit.MINUTES);
        }
    }

    private static String subscribe(ForkedBroker broker, boolean isWithoutValues) throws Exception {
        return call(
                broker,
                "FetchService/Subscribe",
                "{'topic': 'large', 'from': {'start': true}, 'stopAtEnd': true, 'withoutValues': " + isWithoutValues
                        + "}");
    }

    private static String call(ForkedBroker broker, String method, String json) throws Exception {
        URI uri = URI.create("http://127.0.0.1:" + broker.httpPort() + "/api/millrace.v1." + method);
        HttpRequest request = HttpRequest.newBuilder(uri)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
                .build();
        return HttpClient.newBuilder()
                .version(HttpClient.Version.HTTP_1_1)
                .build()
                .send(request, HttpResponse.BodyHandlers.ofString())
                .body();
    }
}
