package io.millrace.schemas.rest;

import static io.millrace.schemas.rest.RestCalls.fixed;
import static io.millrace.schemas.rest.RestCalls.schema;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.access.Caller;
import io.millrace.broker.core.Core;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.produce.PlainRecords;
import io.millrace.client.admin.Access;
import io.millrace.client.admin.Quotas;
import io.millrace.replication.state.NewBatch;
import io.millrace.schemas.format.SchemaType;
import io.millrace.schemas.registry.SchemaRegistry;
import io.millrace.schemas.state.RegistryException;
import io.millrace.schemas.state.SchemaSource;
import io.millrace.testing.FullStage;
import io.millrace.testing.Nightly;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each test has its own namespace on one secured broker. */
@FullStage
final class RegistryApiTest {
    private static final String ORDER = "{'type':'record','name':'Order','fields':[{'name':'amount','type':'long'}]}";
    private static final String USES_F =
            schema("['null','F']", "'references':[{'name':'F','subject':'part','version':1}]");
    private static SecuredBroker secured;

    private Caller inside;
    private RestCalls api;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        secured = new SecuredBroker(directory, "schema-registry.port=0");
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    @BeforeEach
    void enter(@UniqueName String space) throws IOException {
        secured.admin().namespaces().create(space);
        inside = Caller.BROKER.in(new Namespace(space));
        api = user(Access.Operation.ALL, "");
    }

    /** Creates a user with one permission on a topic, or on all topics if the name is empty. */
    private RestCalls user(Access.Operation operation, String topic) throws IOException {
        String space = inside.namespace().name();
        String name = space + "-" + operation + topic;
        String token = secured.user(name);
        var _ = secured.access().setNamespace(name, space);
        secured.access()
                .addRules(List.of(new Access.Rule(
                        false, "user:" + name, "", Access.Kind.TOPIC, topic, topic.isEmpty(), operation, space)));
        return topic.isEmpty()
                ? new RestCalls(secured.broker, "Bearer " + token)
                : RestCalls.basic(secured.broker, name + ":" + token);
    }

    private static Core core() {
        return secured.broker.broker.core();
    }

    private static long deadline() {
        return System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    }

    private void createForeignTopic(Map<String, String> settings) {
        var _ = core().topics()
                .create(inside, new Topics.Request("_schemas", 1, 0, null, settings, ""), false, deadline());
    }

    private void appendForeign(String subject, @Nullable String value) {
        byte[] key = ("{\"subject\":\"" + subject + "\",\"version\":1,\"magic\":1,\"keytype\":\"SCHEMA\"}")
                .getBytes(StandardCharsets.UTF_8);
        var record = new PlainRecords.Plain(
                key,
                value == null ? null : value.replace('\'', '"').getBytes(StandardCharsets.UTF_8),
                List.of(),
                null,
                0);
        assertThat(core().plainRecords()
                        .publish(
                                inside,
                                "_schemas",
                                List.of(record),
                                null,
                                NewBatch.NOT_ROUTED,
                                deadline(),
                                Runnable::run)
                        .join()
                        .get(0)
                        .fault())
                .isNull();
    }

    @Test
    void servesSerializersAndConsoles() {
        api.expect(
                "POST /subjects/a%2Fb+c/versions?normalize=False&new=1 "
                        + schema("{'type': 'int'}", "'metadata':null,'ruleSet':null,'id':-1,'new':1"),
                "{'id':1}");
        assertThat(api.register("s", schema("'int'"))).isEqualTo(1);
        assertThat(api.register("s", schema("'long'"))).isEqualTo(2);
        assertThat(api.register("s", schema("'long'"))).isEqualTo(2);
        String second = "{'id':2,'schema':'\\'long\\'','subject':'s','version':2}";
        api.expect("POST /subjects/s " + schema("'long'"), second);
        Stream.of("2", "latest", "-1").forEach(version -> api.expect("GET /subjects/s/versions/" + version, second));
        api.expect("GET /schemas?subjectPrefix=s&latestOnly=true", "[" + second + "]");
        api.expect("GET /subjects", "['a/b+c','s']");
        api.expect("GET /subjects?offset=1&limit=1", "['s']");
        api.expect("GET /subjects/s/versions?offset=0&limit=-1", "[1,2]");
        api.expect("GET /subjects/s/versions/1/schema", "'int'");
        api.expect("GET /schemas/ids/1?subject=s", schema("'int'"));
        api.expect("GET /schemas/ids/1/subjects", "['a/b+c','s']");
        api.expect("GET /schemas/ids/2/versions", "[{'subject':'s','version':2}]");
        api.expect("GET /schemas/types", "['JSON','PROTOBUF','AVRO']");
        assertThat(api.send("GET /", "Accept", "application/json").headers().firstValue("Content-Type"))
                .contains("application/json");
    }

    @Test
    void errorsHaveTheCodesThatClientsKnow() {
        api.refused("GET /schemas/ids/1", 40403);
        api.refused("GET /subjects/s/versions/50/referencedby", 40401);
        api.refused("GET /associations/resources/-/s", 404);
        api.refused("PUT /subjects", 405);
        api.refused("POST /subjects/s/versions {", 400);
        api.refused("POST /subjects/s/versions {}", 42201, "'schema'");
        api.refused(
                "POST /subjects/s/versions " + schema(ORDER.replace("long", "lung")),
                42201,
                "Invalid schema",
                "amount");
        api.refused("POST /subjects/s/versions " + schema(ORDER, "'ruleSet':{'domainRules':[{}]}"), 42201, "ruleSet");
        api.refused("POST /subjects/s/versions " + USES_F, 42201, "'part'");
        api.refused("POST /subjects/:.eu:s/versions " + fixed(1), 42208, "context");
        api.refused("POST /subjects/a%00/versions " + fixed(1), 42208);
        assertThat(core().metadata().image().topic(inside.qualify("_schemas"))).isNull();
        api.register("s", schema(ORDER));
        api.refused("GET /subjects/s/versions/2", 40402);
        api.refused("GET /subjects/s/versions/0", 42202);
        api.refused("POST /subjects/s " + fixed(1), 40403);
        api.refused("POST /subjects/s/versions " + schema(ORDER.replace("long", "int")), 409, "amount", "version 1");
        api.refused("POST /subjects/s/versions " + schema("{}", "'schemaType':'JSON'"), 409, "schemaType");
    }

    @Test
    void anOversizedRequestGetsAnErrorThatClientsCanParse() throws IOException {
        assertThat(api.sendHead("POST /subjects/s/versions", "Content-Length: 5000000"))
                .contains("{\"error_code\":413,", "4194304 bytes");
    }

    @Test
    void newClientsAlsoGetTheVersionOfARegistration() {
        api.register("other", fixed(1));
        assertThat(api.send("POST /subjects/s/versions " + fixed(2), "Confluent-Accept-Unknown-Properties", "true")
                        .body())
                .isEqualTo("{\"id\":2,\"version\":1}");
    }

    @Test
    void checksFollowTheConfiguredLevel() {
        String narrower = schema(ORDER.replace("long", "int"));
        api.expect("POST /compatibility/subjects/s/versions/latest " + narrower, "{'is_compatible':true}");
        api.register("s", schema(ORDER));
        api.expect("POST /compatibility/subjects/s/versions/1 " + narrower, "{'is_compatible':false}");
        assertThat(api.ok("POST /compatibility/subjects/s/versions?verbose=true " + narrower))
                .contains("amount");
        api.refused("GET /config/s", 40408);
        api.expect("GET /config/s?defaultToGlobal=true", "{'compatibilityLevel':'BACKWARD'}");
        api.refused("PUT /config {'compatibility':'SOME'}", 42203);
        api.expect("PUT /config/s {'compatibility':'forward'}", "{'compatibility':'FORWARD'}");
        api.expect("POST /compatibility/subjects/s/versions " + narrower, "{'is_compatible':true}");
        api.expect("DELETE /config/s", "{'compatibilityLevel':'FORWARD'}");
        api.refused("GET /config/s", 40408);
    }

    @Test
    void modesAllowImportsAndPreventChanges() {
        api.register("a", fixed(1));
        api.refused("PUT /mode {'mode':'IMPORT'}", 42205, "force");
        api.refused("PUT /mode {'mode':'OTHER'}", 42204);
        api.expect("PUT /mode?force=true {'mode':'IMPORT'}", "{'mode':'IMPORT'}");
        assertThat(api.register("b", schema(ORDER, "'id':70,'version':5"))).isEqualTo(70);
        api.expect("GET /subjects/b/versions", "[5]");
        api.refused("GET /mode/b", 40409);
        api.ok("PUT /mode {'mode':'READONLY'}");
        api.refused("POST /subjects/c/versions " + fixed(2), 42205);
        api.expect("DELETE /mode", "{'mode':'READONLY'}");
        assertThat(api.register("c", fixed(2))).isEqualTo(71);
    }

    @Test
    void aSchemaIsReadableUntilItsPermanentDeletion() {
        api.register("part", fixed(1));
        api.register("s", USES_F);
        api.expect("GET /subjects/part/versions/1/referencedby", "[2]");
        api.refused("DELETE /subjects/part", 42206);
        api.refused("DELETE /subjects/s?permanent=true", 40405);
        api.refused("DELETE /subjects/s/versions/1?permanent=true", 40407);
        api.expect("DELETE /subjects/s/versions/latest", "1");
        api.refused("DELETE /subjects/s/versions/1", 40406);
        api.refused("DELETE /subjects/s", 40404);
        api.expect("GET /subjects?deleted=true", "['part','s']");
        api.expect("GET /subjects?deletedOnly=true", "['s']");
        api.expect("GET /schemas/ids/2", USES_F);
        api.expect("DELETE /subjects/s?permanent=true", "[1]");
        api.refused("GET /schemas/ids/2", 40403);
    }

    @Test
    void layoutAndEncodingDoNotChangeTheId() {
        Map.of(
                        "AVRO",
                        ORDER + "\n",
                        "JSON",
                        "{\n'type':'string'}",
                        "PROTOBUF",
                        "syntax = 'proto3';\nmessage M {\nint32 a = 1;\n}\n")
                .forEach((type, text) -> {
                    String field = "'schemaType':'" + type + "'";
                    int id = api.register(type, schema(text, field));
                    assertThat(api.register(type, "\uFEFF" + schema("\uFEFF" + text.replace("\n", "\r\n"), field)))
                            .isEqualTo(id);
                    assertThat(api.register(type, api.ok("GET /schemas/ids/" + id + "?format=serialized")))
                            .isEqualTo(id);
                    String misread = new String(text.getBytes(StandardCharsets.UTF_16), StandardCharsets.UTF_8);
                    api.refused("POST /subjects/s/versions " + schema(misread, field), 42201, "UTF-16");
                });
        assertThat(api.ok("GET /subjects/PROTOBUF/versions/1?format=serialized"))
                .doesNotContain("message");
        int id = api.register("sorted", schema("{'type':'string','title':'t'}", "'schemaType':'JSON'"));
        api.expect(
                "POST /subjects/sorted/versions?normalize=true "
                        + schema("{'title':'t','type':'string'}", "'schemaType':'JSON'"),
                "{'id':" + id + "}");
    }

    @Test
    void theRulesOfATopicApplyToItsSubjectsAndTheirReferences() throws IOException {
        api.register("part", fixed(1));
        api.register("secret", fixed(2));
        RestCalls writer = user(Access.Operation.WRITE, "orders");
        writer.refused("POST /subjects/orders-value/versions " + USES_F, 40301);
        writer.refused("POST /compatibility/subjects/orders-value/versions " + USES_F, 40301);
        api.register("orders-value", USES_F);
        writer.register("orders-key", fixed(3));
        writer.expect("GET /subjects", "['orders-key','orders-value']");
        writer.expect("GET /schemas/ids/1", fixed(1));
        writer.ok("GET /subjects/part/versions/1");
        assertThat(writer.ok("GET /schemas")).doesNotContain("secret");
        String level = " {'compatibility':'NONE'}";
        Stream.of(
                        "GET /schemas/ids/2",
                        "GET /schemas/ids/2/subjects",
                        "GET /subjects/secret/versions/1",
                        "GET /subjects/missing/versions",
                        "GET /config/secret",
                        "POST /subjects/secret " + fixed(2),
                        "DELETE /subjects/orders-key",
                        "PUT /config/orders-key" + level)
                .forEach(request -> writer.refused(request, 40301));
        user(Access.Operation.READ, "orders").refused("POST /subjects/orders-key/versions " + fixed(3), 40301);
        RestCalls operator = user(Access.Operation.ALTER_CONFIGS, "orders");
        operator.ok("PUT /config/orders-key" + level);
        operator.refused("PUT /config" + level, 40301);
        operator.refused("PUT /mode/orders-key?force=true {'mode':'IMPORT'}", 40301);
        user(Access.Operation.ALTER_CONFIGS, "_schemas").ok("PUT /config" + level);
        user(Access.Operation.DELETE, "orders").ok("DELETE /subjects/orders-key");
    }

    @Test
    void requestsNeedALoginAndTheOwnOrigin() {
        assertThat(new RestCalls(secured.broker, "")
                        .send("GET /subjects")
                        .headers()
                        .firstValue("WWW-Authenticate"))
                .isPresent();
        RestCalls.basic(secured.broker, "guest:guest").refused("GET /subjects", 401);
        assertThat(api.send("GET /subjects", "Origin", "https://other.example").statusCode())
                .isEqualTo(403);
    }

    @Test
    void aLargeSchemaEvictsNoView() {
        api.register("a", fixed(1));
        for (char letter : new char[] {'x', 'y', 'z'}) {
            var source =
                    new SchemaSource(SchemaType.AVRO, String.valueOf(letter).repeat(900_000), List.of());
            assertThatThrownBy(() -> secured.broker
                            .broker
                            .schemas()
                            .cached(Caller.BROKER)
                            .check("b", source))
                    .isInstanceOf(RegistryException.class);
        }
        assertThat(secured.broker.broker.schemas().isKnown(inside.namespace(), "a", 1))
                .isTrue();
    }

    @Test
    void nothingCrossesANamespace(@UniqueName String other) throws IOException {
        RestCalls first = api;
        first.register("part", fixed(1));
        first.ok("PUT /mode {'mode':'READONLY'}");
        first.refused("POST /subjects/s/versions " + schema(" ".repeat(1 << 20) + ORDER), 42209, "'schema'");
        first.refused(
                "POST /subjects/s/versions "
                        + schema("{'type':'array','items':".repeat(5_000) + "'int'" + "}".repeat(5_000)),
                42201);
        enter(other);
        api.expect("GET /subjects", "[]");
        api.refused("GET /schemas/ids/1", 40403);
        api.refused("POST /subjects/s/versions " + USES_F, 42201);
        api.register("part", fixed(2));
        api.expect("GET /schemas/ids/1", fixed(2));
        first.expect("GET /schemas/ids/1", fixed(1));
    }

    @Test
    @Nightly
    void aFullNamespaceStaysReadableAndDoesNotAffectAnother(@UniqueName String other) throws IOException {
        RestCalls full = api;
        IntFunction<String> large =
                size -> schema("{'type':'fixed','name':'F','doc':'" + "x".repeat(1_000_000) + "','size':" + size + "}");
        for (int i = 1; i <= 16; i++) {
            full.register("s" + i, large.apply(i));
        }
        full.refused("POST /subjects/s17/versions " + large.apply(17), 42205, "16 MiB");
        enter(other);
        assertThat(api.register("s", large.apply(17))).isEqualTo(1);
        full.expect("GET /schemas/ids/16/subjects", "['s16']");
    }

    @Test
    @Nightly
    void aNamespaceAboveItsQuotaAcceptsOnlyKnownSchemasAndDeletions() {
        String large = schema("{'type':'int','note':'" + "x".repeat(600_000) + "'}");
        api.register("a", large);
        api.register("b", large);
        secured.admin()
                .admin()
                .quotas()
                .set(Quotas.Entity.NAMESPACE, inside.namespace().name(), Map.of(Quotas.Kind.STORED_BYTES, 1L << 20));
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .until(() -> core().admission().tenant(inside).isFull());
        api.refused("POST /subjects/c/versions " + fixed(1), 42205);
        assertThat(api.register("a", large)).isEqualTo(1);
        api.ok("DELETE /subjects/a");
    }

    @Test
    void theTopicOfAnotherRegistryIsOnlyReadUntilItsAdoption() {
        createForeignTopic(Map.of("cleanup.policy", "compact"));
        appendForeign("a", schema("'int'", "'id':7,'metadata':{'tags':{}}"));
        appendForeign("b", "not JSON");
        api.expect("GET /schemas/ids/7", schema("'int'", "'metadata':{'tags':{}}"));
        assertThat(api.register("a", schema("'int'"))).isEqualTo(7);
        SchemaRegistry registry = secured.broker.broker.schemas();
        assertThat(registry.adopt(inside, true).problems())
                .singleElement()
                .asString()
                .contains("offset 1");
        api.refused("POST /subjects/c/versions " + fixed(1), 42205, "millrace schema adopt");
        assertThat(registry.adopt(inside, false).wasOwned()).isFalse();
        assertThat(api.register("c", fixed(1))).isEqualTo(8);
    }

    @Test
    void aCachedViewFollowsATrimAndARecreation() {
        createForeignTopic(Map.of());
        appendForeign("a", schema("'int'", "'id':2"));
        appendForeign("b", schema("'long'", "'id':1"));
        api.expect("GET /subjects", "['a','b']");
        var _ = core().topics().trim(inside, "_schemas", Map.of(0, 1L), deadline());
        api.expect("GET /subjects", "['b']");
        core().topics().delete(inside, "_schemas", deadline());
        createForeignTopic(Map.of());
        appendForeign("c", schema("'string'", "'id':1"));
        api.expect("GET /schemas/ids/1", schema("'string'"));
    }

    @Test
    @Nightly
    void aCachedViewNoticesADeletionWhoseTombstoneWasCompacted() {
        createForeignTopic(
                Map.of("cleanup.policy", "compact", "max.compaction.lag.millis", "0", "delete.retention.millis", "0"));
        appendForeign("a", schema("'int'", "'id':1"));
        api.expect("GET /subjects", "['a']");
        appendForeign("a", null);
        appendForeign("b", schema("'long'", "'id':2"));
        Awaitility.await()
                .atMost(Duration.ofMinutes(1))
                .until(() -> core().partitions()
                                .place(inside, null, "_schemas", 0)
                                .status()
                                .records()
                        == 1);
        api.expect("GET /subjects", "['b']");
    }

    @Test
    void aHeaderSelectsANamespaceThatTheUserMayEnter(@UniqueName String other) throws IOException {
        api.register("first", fixed(1));
        String first = inside.namespace().name();
        enter(other);
        api.register("second", fixed(2));
        assertThat(api.send("GET /schemas/ids/1", "Millrace-Namespace", first).statusCode())
                .isEqualTo(403);
        assertThat(api.send("DELETE /subjects/second", "Millrace-Namespace", "a b")
                        .statusCode())
                .isEqualTo(400);
        secured.access()
                .addRules(List.of(new Access.Rule(
                        false,
                        "user:" + other + "-ALL",
                        "",
                        Access.Kind.TOPIC,
                        "",
                        true,
                        Access.Operation.DESCRIBE,
                        first)));
        assertThat(api.send("GET /subjects", "Millrace-Namespace", first).body())
                .isEqualTo("[\"first\"]");
    }

    @Test
    void cachedIdsAndHealthChecksDoNotQueueBehindOtherRequests() {
        api.ok("PUT /mode {'mode':'IMPORT'}");
        api.register("s", schema("'int'", "'id':2000000000"));
        CompletableFuture<Boolean> released = occupyThreads();
        try {
            api.expect("GET /", "{}");
            api.expect("GET /schemas/ids/2000000000", schema("'int'"));
        } finally {
            released.complete(true);
        }
    }

    @Test
    @Nightly
    void aRequestThatHasQueuedForTooLongIsNotProcessed() {
        api.register("s", fixed(1));
        var _ = occupyThreads().completeOnTimeout(true, 30, TimeUnit.SECONDS);
        assertThat(api.send("DELETE /subjects/s").body()).contains("503", "was not processed");
        api.expect("GET /subjects", "['s']");
    }

    /** Blocks the namespace's threads until the returned future is completed. */
    private CompletableFuture<Boolean> occupyThreads() {
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        for (int i = 0; i < 100; i++) {
            secured.broker.broker.schemas().executor(inside.namespace()).execute(released::join);
        }
        return released;
    }

    @Test
    void theSettingNormalizeAppliesToLookupsAndKeepsTheLevel() {
        String other = schema("{'type':'int','b':1,'a':1}");
        api.expect("PUT /config/s {'normalize':true}", "{'normalize':true}");
        api.ok("PUT /config/s {'compatibility':'FULL'}");
        api.expect("GET /config/s", "{'compatibilityLevel':'FULL','normalize':true}");
        api.register("s", schema("{'type':'int','a':1,'b':1}"));
        assertThat(api.ok("POST /subjects/s " + other)).contains("\"version\":1");

        api.ok("PUT /config/s {'normalize':false}");
        api.expect("GET /config/s", "{'compatibilityLevel':'FULL','normalize':false}");
        api.refused("POST /subjects/s " + other, 40403);
    }

    @Test
    void anEmptyTopicWithoutSettingsIsTakenOver() {
        createForeignTopic(Map.of());
        api.expect("GET /mode", "{'mode':'READWRITE'}");
        assertThat(api.register("s", fixed(1))).isOne();
    }

    @Test
    void anEmptyTopicThatAnotherRegistryHasCreatedIsNot() {
        createForeignTopic(Map.of("cleanup.policy", "compact"));
        api.refused("POST /subjects/s/versions " + fixed(1), 42205, "millrace schema adopt");
    }

    @Test
    void aRefusalNamesTheMissingRule() throws IOException {
        user(Access.Operation.WRITE, "orders")
                .refused(
                        "POST /subjects/common.proto/versions " + fixed(1),
                        40301,
                        "WRITE permission on topic common.proto");
    }
}
