package io.millrace.it.overload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.manage.JsonValues;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.SearchProgress;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.testing.FullStage;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A broker with a heap of 256 MiB searches records whose parsed schemas are many times larger than that together. */
@FullStage
@Timeout(value = 5, unit = TimeUnit.MINUTES)
final class LargeSchemasIT {
    private static final int SCHEMAS = 1_000;
    private static final int SEARCHES = 8;
    private static final int IMPORTS = 2;

    @TempDir
    Path directory;

    @Test
    void concurrentSearchesEndAndAProducerContinues() throws Exception {
        ExecutorService searchers = Executors.newFixedThreadPool(SEARCHES);
        try (ForkedBroker broker = ForkedBroker.in(directory).heap("256m").start();
                MillraceClient client = Millrace.connect(broker.bootstrap());
                Producer producer = client.newProducer()) {
            Stream.of("_schemas", "events", "orders")
                    .forEach(name -> client.admin().createTopic(NewTopic.of(name, 1)));
            storeSchemasAndEvents(producer);

            List<CompletableFuture<List<Long>>> searches = IntStream.range(0, SEARCHES)
                    .mapToObj(any -> CompletableFuture.supplyAsync(() -> search(client), searchers))
                    .toList();
            Awaitility.await().pollInSameThread().atMost(Duration.ofMinutes(4)).until(() -> {
                producer.send(ProducerRecord.of("orders", new byte[100])).get(20, TimeUnit.SECONDS);
                return searches.stream().allMatch(CompletableFuture::isDone);
            });

            assertThat(searches).map(CompletableFuture::join).containsOnly(List.of(SCHEMAS - 2L, SCHEMAS - 1L));
            assertThat(Files.readString(broker.log())).doesNotContain("OutOfMemoryError");
        } finally {
            searchers.shutdownNow();
        }
    }

    private static List<Long> search(MillraceClient client) {
        List<Long> offsets = new ArrayList<>();
        SearchProgress end = client.search("events")
                .field("id", "y")
                .maxTime(Duration.ofMinutes(3))
                .run(record -> offsets.add(record.offset()));
        assertThat(end.unparsedReason()).isEmpty();
        return offsets;
    }

    /** Half of the schemas import the same 350 kB of Protobuf, and the others have 20 kB of Avro each. */
    private static void storeSchemasAndEvents(Producer producer) {
        String fields = repeated(20, " ", i -> "string field_" + i + " = " + i + ";");
        List<Map<String, Object>> imports = new ArrayList<>();
        for (int file = 1; file <= IMPORTS; file++) {
            String types = repeated(400, "\n", i -> "message Type" + i + " { " + fields + " }");
            storeSchema(producer, file, "PROTOBUF", "syntax = 'proto3'; package model" + file + ";" + types, List.of());
            imports.add(Map.of("name", "model" + file + ".proto", "subject", "s" + file, "version", 1));
        }
        String head = "syntax = 'proto3';" + repeated(IMPORTS, "", file -> "import 'model" + file + ".proto';");
        String nulls = repeated(700, ",", i -> "{'name':'f" + i + "','type':'null'}");
        for (int i = 0; i < SCHEMAS; i++) {
            int id = IMPORTS + 1 + i;
            ByteBuffer value =
                    ByteBuffer.allocate(i % 2 == 0 ? 9 : 7).put((byte) 0).putInt(id);
            if (i % 2 == 0) {
                storeSchema(
                        producer,
                        id,
                        "PROTOBUF",
                        head + "message E" + i + " { string id = 1; model1.Type1 data = 2; }",
                        imports);
                value.put(new byte[] {0, 10, 1});
            } else {
                storeSchema(
                        producer,
                        id,
                        "AVRO",
                        "{'type':'record','name':'E" + i + "','fields':[{'name':'id','type':'string'}," + nulls + "]}",
                        List.of());
                value.put((byte) 2);
            }
            var _ = producer.send(ProducerRecord.of(
                    "events", value.put((byte) (i < SCHEMAS - 2 ? 'x' : 'y')).array()));
        }
        producer.flush();
    }

    private static String repeated(int count, String separator, IntFunction<String> part) {
        return IntStream.rangeClosed(1, count).mapToObj(part).collect(Collectors.joining(separator));
    }

    /** Writes the record as a mirror of another registry does, which is much faster than a registration. */
    private static void storeSchema(
            Producer producer, int id, String type, String text, List<Map<String, Object>> references) {
        String key = JsonValues.print(Map.of("keytype", "SCHEMA", "subject", "s" + id, "version", 1, "magic", 1));
        String value = JsonValues.print(
                Map.of("id", id, "schemaType", type, "schema", text.replace('\'', '"'), "references", references));
        var _ = producer.send(ProducerRecord.of("_schemas", key.getBytes(UTF_8), value.getBytes(UTF_8)));
    }
}
