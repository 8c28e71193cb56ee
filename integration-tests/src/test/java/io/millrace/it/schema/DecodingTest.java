package io.millrace.it.schema;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Streams;
import com.google.common.primitives.Longs;
import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.DecodedRecord;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.SearchBuilder;
import io.millrace.client.SearchProgress;
import io.millrace.client.admin.Access;
import io.millrace.schemas.decode.DecodingPausedException;
import io.millrace.schemas.decode.RecordDecoder;
import io.millrace.schemas.format.InvalidDataException;
import io.millrace.schemas.format.SchemaType;
import io.millrace.schemas.registry.SchemaCatalog;
import io.millrace.schemas.registry.SchemaRegistry;
import io.millrace.schemas.state.SchemaSource;
import io.millrace.testing.FullStage;
import io.millrace.v1.BrowseQueueRequest;
import io.millrace.v1.BrowseQueueResponse;
import io.millrace.v1.DecodedData;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.MessageView;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.SearchRequest;
import io.millrace.v1.SearchResponse;
import io.millrace.v1.SubscribedRecord;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
@FullStage
final class DecodingTest {
    private static final String ORDER = """
            {"type": "record", "name": "Order", "fields": [{"name": "city", "type": "string"}, {"name": "id", "type": "long"}]}""";
    private static final String JSON = "{\"city\":\"Köln\",\"id\":9007199254740993}";
    private static SecuredBroker secured;
    private static SchemaRegistry registry;
    private static MillraceClient client;
    private String topic = "";

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        secured = new SecuredBroker(directory);
        registry = secured.broker.broker.schemas();
        client = secured.admin();
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    @BeforeEach
    void createTopic(@UniqueName String name) {
        topic = name;
        client.admin().createTopic(NewTopic.of(topic, 1));
    }

    private int register(String suffix, SchemaType type, String schema) {
        return registry.register(Caller.BROKER, topic + suffix, new SchemaSource(type, schema, List.of()), false)
                .version()
                .id();
    }

    private static byte[] withId(int id, byte[] payload) {
        return ByteBuffer.allocate(5 + payload.length)
                .put((byte) 0)
                .putInt(id)
                .put(payload)
                .array();
    }

    private static byte[] encoded(int id, String json) throws InvalidDataException {
        return withId(id, registry.read(Caller.BROKER).parsed(id).encode(json, null));
    }

    private byte[] order() throws InvalidDataException {
        return encoded(register("-value", SchemaType.AVRO, ORDER), JSON);
    }

    private void send(byte @Nullable [] key, byte[]... values) {
        try (Producer producer = client.newProducer()) {
            Stream.of(values)
                    .map(value -> producer.send(ProducerRecord.of(topic, key, value)))
                    .toList()
                    .forEach(CompletableFuture::join);
        }
    }

    private static List<ConsumerRecord> found(SearchBuilder search) {
        List<ConsumerRecord> found = new ArrayList<>();
        assertThat(search.maxTime(Duration.ofMinutes(2)).run(found::add).state())
                .isEqualTo(SearchProgress.State.COMPLETE);
        return found;
    }

    private static List<String> values(MillraceClient client, List<ConsumerRecord> records) {
        return Streams.stream(client.decode(records))
                .map(DecodedRecord::value)
                .map(value -> value == null ? "plain" : Objects.requireNonNullElse(value.json(), value.problem()))
                .toList();
    }

    private Iterator<SearchResponse> search(SearchRequest.Builder request) {
        return SecuredBroker.with(secured.adminToken(), FetchServiceGrpc.newBlockingStub(secured.channel))
                .search(request.setTopic(topic)
                        .setDecode(true)
                        .setMaxMillis(120_000)
                        .build());
    }

    private static Stream<SubscribedRecord> records(Iterator<SearchResponse> responses) {
        return Streams.stream(responses).flatMap(response -> response.getRecordsList().stream());
    }

    @Test
    void conditionsApplyToDecodedKeysAndValuesOfAllFormats() throws Exception {
        int key = register("-key", SchemaType.AVRO, "\"string\"");
        int proto = register(
                "-proto", SchemaType.PROTOBUF, "syntax = \"proto3\"; message Order { string city = 1; int64 id = 2; }");
        send(
                encoded(key, "\"ada\""),
                order(),
                encoded(proto, JSON),
                encoded(register("-json", SchemaType.JSON, "{}"), JSON));
        send(encoded(key, "\"adam\""), encoded(proto, JSON.replace("993", "992")));
        for (SearchBuilder search : List.of(
                client.search(topic).field("id", "9007199254740993"),
                client.search(topic).text("740993", false),
                client.search(topic).key("ada".getBytes(UTF_8)))) {
            assertThat(found(search)).extracting(ConsumerRecord::offset).containsExactly(0L, 1L, 2L);
        }
    }

    @Test
    void aRecordThatCannotBeDecodedHasAReasonAndIsCounted() throws Exception {
        byte[] order = order();
        send(
                Longs.toByteArray(1L << 40),
                order,
                Arrays.copyOf(order, 7),
                withId(9_999, new byte[1]),
                "{}".getBytes(UTF_8));
        List<ConsumerRecord> all = found(client.search(topic));
        assertThat(values(client, all))
                .satisfiesExactly(
                        value -> assertThat(value).isEqualTo(JSON),
                                value -> assertThat(value).contains("Cannot decode", "city"),
                        value -> assertThat(value).contains("9999 not found"),
                                value -> assertThat(value).isEqualTo("plain"));
        assertThat(client.decode(all).next().key()).isNull();
        assertThat(client.search(topic).field("id", null).run(record -> {}).unparsedRecords())
                .isEqualTo(2);
        assertThat(client.search(topic)
                        .newestFirst()
                        .text("absent", false)
                        .run(record -> {})
                        .unparsedRecords())
                .isEqualTo(2);
    }

    @Test
    void topicsAndQueuesTruncateTheJsonBetweenCharacters() throws Exception {
        send(null, order());
        client.queues().create(topic, topic, true, QueueSettings.DEFAULT);
        DecodedData searched = records(search(SearchRequest.newBuilder().setMaxValueBytes(11)))
                .toList()
                .get(0)
                .getDecodedValue();
        assertThat(searched.getJson()).isEqualTo("{\"city\":\"K");
        assertThat(searched.getFullBytes()).isEqualTo(JSON.getBytes(UTF_8).length);
        assertThat(found(client.queues().inspect(topic).search().field("city", "Köln")))
                .hasSize(1);
        BrowseQueueResponse page = SecuredBroker.with(
                        secured.adminToken(), QueueServiceGrpc.newBlockingStub(secured.channel))
                .browseQueue(BrowseQueueRequest.newBuilder()
                        .setQueue(topic)
                        .setView(MessageView.VIEW_READY)
                        .setWithContent(true)
                        .setDecode(true)
                        .setMaxValueBytes(11)
                        .build());
        assertThat(page.getMessages(0).getDecodedValue()).isEqualTo(searched);
    }

    @Test
    void smallRecordsWithLargeJsonAreSpreadOverResponses() throws Exception {
        String symbol = "S".repeat(20_000);
        int id = register(
                "-value",
                SchemaType.AVRO,
                "{'type':'array','items':{'type':'enum','name':'E','symbols':['S']}}"
                        .replace('\'', '"')
                        .replace("S", symbol));
        // The payloads are arrays of 50 and of 256 symbols.
        byte[] large = withId(id, Arrays.copyOf(new byte[] {100}, 52));
        send(null, Collections.nCopies(10, large).toArray(byte[][]::new));
        send(null, withId(id, Arrays.copyOf(new byte[] {(byte) 0x80, 4}, 259)));
        for (boolean isNewestFirst : List.of(false, true)) {
            assertThat(Streams.stream(search(SearchRequest.newBuilder().setNewestFirst(isNewestFirst)))
                            .map(SearchResponse::getSerializedSize))
                    .filteredOn(bytes -> bytes > 1_000_000)
                    .hasSize(10)
                    .allMatch(bytes -> bytes < 1_100_000);
        }
        assertThat(values(client, found(client.search(topic))))
                .hasSize(11)
                .last()
                .asString()
                .contains("larger than 4 MiB");
    }

    @Test
    void onlyTheFirstUnknownIdCatchesUpAndDoesNotBlock() throws Exception {
        SchemaCatalog old = registry.read(Caller.BROKER);
        byte[] later = encoded(register("-value", SchemaType.AVRO, "\"boolean\""), "true");
        CompletableFuture<SchemaCatalog> current = new CompletableFuture<>();
        AtomicInteger catchUps = new AtomicInteger();
        RecordDecoder decoder = new RecordDecoder(
                () -> old,
                () -> {
                    catchUps.incrementAndGet();
                    return current;
                },
                Runnable::run,
                () -> false);
        assertThatThrownBy(() -> decoder.value(later)).isInstanceOf(DecodingPausedException.class);
        current.complete(registry.read(Caller.BROKER));
        assertThat(Objects.requireNonNull(decoder.value(later)).json()).isEqualTo("true".getBytes(UTF_8));
        assertThat(IntStream.range(1_000, 20_000).filter(id -> decoder.key(withId(id, new byte[3])) != null))
                .isEmpty();
        assertThat(catchUps).hasValue(1);
    }

    @Test
    void aFollowingSearchUsesSchemasThatAreRegisteredLater() throws Exception {
        send(null, withId(9_999, new byte[1]));
        Iterator<SubscribedRecord> records = records(search(SearchRequest.newBuilder()
                        .setFollow(true)
                        .setFromMillis(0)
                        .setLimit(2)))
                .iterator();
        assertThat(records.next().getDecodedValue().getProblem()).contains("not found");
        send(null, encoded(register("-value", SchemaType.AVRO, "\"int\""), "17"));
        assertThat(records.next().getDecodedValue().getJson()).isEqualTo("17");
        assertThat(records.hasNext()).isFalse();
    }

    @Test
    void decodingRequiresThePermissionAndTheNamespaceOfTheSchema() throws Exception {
        send(null, order());
        List<ConsumerRecord> records = found(client.search(topic));
        client.namespaces().create("other");
        try (MillraceClient ann = secured.connect("", secured.user("ann"));
                MillraceClient other = secured.connect("other", secured.adminToken())) {
            assertThat(values(other, records).get(0)).contains("not found");
            assertThat(values(ann, records).get(0)).contains("DESCRIBE");
            secured.access()
                    .addRules(List.of(SecuredBroker.rule("ann", Access.Operation.READ, Access.Kind.TOPIC, topic)));
            assertThat(values(ann, records)).containsExactly(JSON);
        }
    }

    @Test
    void aCancelledCallDecodesNothingMore() throws Exception {
        byte[] order = order();
        AtomicBoolean isCancelled = new AtomicBoolean();
        RecordDecoder decoder = new RecordDecoder(registry, Caller.BROKER, true, isCancelled::get);
        assertThat(Objects.requireNonNull(decoder.value(order)).typeName()).isEqualTo("Order");
        isCancelled.set(true);
        assertThatThrownBy(() -> decoder.value(order)).hasMessageContaining("has ended");
    }
}
