package io.millrace.bench.measure;

import static io.millrace.bench.measure.Figures.print;
import static io.millrace.bench.measure.Figures.scaled;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.SearchProgress;
import io.millrace.record.SchemaIds;
import io.millrace.schemas.format.InvalidDataException;
import io.millrace.schemas.format.ParsedSchema;
import io.millrace.schemas.format.SchemaType;
import io.millrace.schemas.registry.SchemaRegistry;
import io.millrace.schemas.state.SchemaSource;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Times a field search that finds one order, in Avro and in JSON. Prints the median of seven alternating runs. */
@Timeout(900)
final class AvroSearchMeasurement {
    private static final int RECORDS = scaled(1_000_000);
    private static final int RUNS = 7;
    private static final String SCHEMA = """
            {"type": "record", "name": "Order", "fields": [
              {"name": "customer", "type": "string"}, {"name": "quantity", "type": "int"},
              {"name": "id", "type": "long"}, {"name": "paid", "type": "boolean"},
              {"name": "note", "type": ["null", "string"]}]}""";

    @Test
    void findsOneOrder(@TempDir Path directory) throws InvalidDataException {
        try (TestBroker broker = TestBroker.start(directory);
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.port("grpc"))) {
            write(client, broker.broker.schemas());
            double[] avro = new double[RUNS];
            double[] json = new double[RUNS];
            for (int i = 0; i < RUNS; i++) {
                avro[i] = seconds(client, "avro");
                json[i] = seconds(client, "json");
            }
            Arrays.sort(avro);
            Arrays.sort(json);
            print(
                    "field search among %,d records: Avro %.2f s, JSON %.2f s, ratio %.2f",
                    RECORDS, avro[RUNS / 2], json[RUNS / 2], avro[RUNS / 2] / json[RUNS / 2]);
        }
    }

    private static void write(MillraceClient client, SchemaRegistry registry) throws InvalidDataException {
        client.admin().createTopic(NewTopic.of("avro", 4));
        client.admin().createTopic(NewTopic.of("json", 4));
        int id = registry.register(
                        Caller.BROKER, "avro-value", new SchemaSource(SchemaType.AVRO, SCHEMA, List.of()), false)
                .version()
                .id();
        ParsedSchema schema = registry.read(Caller.BROKER).parsed(id);
        byte[] prefix =
                ByteBuffer.allocate(SchemaIds.PREFIX_BYTES).putInt(1, id).array();
        try (Producer producer = client.newProducer()) {
            for (int i = 0; i < RECORDS; i++) {
                byte[] key = ("order-" + i).getBytes(UTF_8);
                String order = "{\"customer\":\"customer-" + i % 5_000 + "\",\"quantity\":" + i % 9 + ",\"id\":" + i
                        + ",\"paid\":true,\"note\":\"Leave it at the front door\"}";
                producer.send(ProducerRecord.of("json", key, order.getBytes(UTF_8)), (stored, failure) -> {});
                producer.send(
                        ProducerRecord.of("avro", key, Bytes.concat(prefix, schema.encode(order, null))),
                        (stored, failure) -> {});
            }
        }
    }

    private static double seconds(MillraceClient client, String topic) {
        List<ConsumerRecord> found = new ArrayList<>();
        long start = System.nanoTime();
        SearchProgress end = client.search(topic)
                .field("id", "" + (RECORDS - 1))
                .maxTime(Duration.ofMinutes(10))
                .run(found::add);
        double seconds = (System.nanoTime() - start) / 1e9;
        assertThat(found).hasSize(1);
        assertThat(end.scannedOffsets()).isEqualTo(RECORDS);
        assertThat(end.unparsedRecords()).isZero();
        return seconds;
    }
}
