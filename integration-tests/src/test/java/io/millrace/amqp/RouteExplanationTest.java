package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.InvalidRequestException;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.management.BindingDefinition;
import io.millrace.management.DefinitionsScope;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.ExchangeMessage;
import io.millrace.management.ImportReport;
import io.millrace.management.QueueDefinition;
import io.millrace.management.RouteReport;
import io.millrace.management.RouteReport.Outcome;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Route tests and import previews predict what publishing and importing do. */
@FullStage
class RouteExplanationTest {
    private static TestBroker broker;
    private static MillraceClient client;

    @BeforeAll
    static void start(@TempDir Path directory) {
        broker = TestBroker.start(directory);
        client = Millrace.connect("127.0.0.1:" + broker.port("grpc"));
        client.amqpQueues().declare(new QueueDefinition("audit", true, false, new TreeMap<>()));
    }

    @AfterAll
    static void stop() {
        client.close();
        broker.close();
    }

    private static void declare(String name, String type, Map<String, Object> arguments) {
        client.exchanges().declare(new ExchangeDefinition(name, type, true, false, false, new TreeMap<>(arguments)));
    }

    private static void bind(String source, String destination, String key) {
        client.exchanges()
                .bind(new BindingDefinition(source, destination, destination.equals("audit"), key, new TreeMap<>()));
    }

    private static RouteReport route(String exchange, String key) {
        RouteReport report = client.exchanges().testRoute(exchange, key, new TreeMap<>());
        assertThat(client.exchanges().publish(new ExchangeMessage(exchange, key, new TreeMap<>(), new byte[0])))
                .isEqualTo(report.isRouted());
        return report;
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
        topic  | order.*   | order.paid    | ``
        topic  | order.*   | orders.paid   | word 1 of the key is 'orders', not 'order'
        topic  | order.*   | order.paid.eu | the key has 3 words, but the pattern requires 2
        topic  | order.*.# | order         | the key has 1 word, but the pattern requires more
        topic  | #.eu      | order.us      | the key does not end with 'eu'
        topic  | order*    | orders        | word 1 of the key is 'orders', not 'order*'; a wildcard must be a whole word
        direct | order.*   | order.paid    | the key is not 'order.*'; only topic exchanges have wildcards
        fanout | a         | b             | ``
        x-consistent-hash | 1 | b          | ``
        """)
    void saysWhyABindingDoesNotMatch(String type, String pattern, String key, String mismatch) {
        String exchange = type + pattern;
        declare(exchange, type, Map.of());
        bind(exchange, "audit", pattern);
        RouteReport report = route(exchange, key);
        assertThat(report.queues()).isEqualTo(mismatch.isEmpty() ? List.of("audit") : List.of());
        assertThat(report.steps().get(0).bindings())
                .extracting(RouteReport.Candidate::mismatch)
                .containsExactly(mismatch);
    }

    @Test
    void followsCyclesAndAlternateExchanges() {
        declare("front", "fanout", Map.of());
        declare("back", "direct", Map.of("alternate-exchange", "absent"));
        bind("front", "front", "");
        bind("front", "back", "");
        assertThat(route("front", "a").steps())
                .extracting(step -> step.exchange() + " " + step.outcome())
                .containsExactly("front MATCHED", "back NO_BINDINGS", "absent NO_EXCHANGE");
        assertThat(route("", "absent").steps())
                .extracting(RouteReport.Step::outcome)
                .containsExactly(Outcome.NO_QUEUE);
        assertThat(route("", "audit").queues()).containsExactly("audit");
    }

    @Test
    void showsTheClosestOfManyBindings() {
        for (int i = 0; i < 21; i++) {
            bind("amq.direct", "audit", "invoice." + i);
        }
        bind("amq.direct", "audit", "order.paid");
        List<RouteReport.Candidate> shown =
                route("amq.direct", "Order.payed").steps().get(0).bindings();
        assertThat(shown)
                .hasSize(20)
                .first()
                .returns("order.paid", one -> one.binding().routingKey());
    }

    @Test
    void rejectsInvalidProperties() {
        Map<String, @Nullable Object> properties = new TreeMap<>(Map.of("priority", "high"));
        assertThatThrownBy(() -> client.exchanges().testRoute("amq.topic", "", properties))
                .isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void aPreviewChangesNothingAndEqualsTheReportOfTheImport() {
        String json = """
            {"vhosts": [{"name": "/"}, {"name": "shop"}],
             "users": [{"name": "guest"}],
             "exchanges": [{"vhost": "shop", "name": "orders", "type": "topic"},
                           {"vhost": "shop", "name": "odd", "type": "x-random"},
                           {"vhost": "absent", "name": "lost", "type": "topic"}],
             "queues": [{"vhost": "shop", "name": "paid", "durable": true, "arguments": {"x-unknown": 1}},
                        {"vhost": "shop", "name": "bad", "durable": true, "arguments": {"x-message-ttl": -1}},
                        {"vhost": "/", "name": "audit", "durable": false}],
             "bindings": [
               {"vhost": "shop", "source": "orders", "destination": "paid", "destination_type": "queue"},
               {"vhost": "shop", "source": "amq.topic", "destination": "orders", "destination_type": "exchange"},
               {"vhost": "shop", "source": "odd", "destination": "paid", "destination_type": "queue"},
               {"vhost": "shop", "source": "orders", "destination": "bad", "destination_type": "queue"}]}
            """;
        for (int created : new int[] {5, 0}) {
            String before = client.definitions().exportJson(DefinitionsScope.CLUSTER);
            ImportReport preview = client.definitions().previewJson(json, DefinitionsScope.CLUSTER);
            assertThat(client.definitions().exportJson(DefinitionsScope.CLUSTER))
                    .isEqualTo(before);
            assertThat(preview.created()).isEqualTo(created);
            assertThat(preview.skipped()).hasSize(8);
            assertThat(client.definitions().importJson(json, DefinitionsScope.CLUSTER))
                    .isEqualTo(preview);
        }
    }
}
