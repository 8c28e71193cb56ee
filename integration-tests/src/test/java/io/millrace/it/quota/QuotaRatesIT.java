package io.millrace.it.quota;

import static io.millrace.it.quota.Tenants.DEADLINE;
import static io.millrace.it.quota.Tenants.TOPIC;
import static io.millrace.it.quota.ThrottledCluster.ALL;
import static io.millrace.it.quota.ThrottledCluster.LIMIT;
import static io.millrace.it.quota.ThrottledCluster.records;
import static io.millrace.it.quota.Traffic.concurrently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Lists;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Quotas.Entity;
import io.millrace.client.admin.Quotas.Kind;
import io.millrace.it.load.Program;
import io.millrace.it.quota.Tenants.Tenant;
import io.millrace.it.quota.ThrottledCluster.Case;
import io.millrace.it.quota.Traffic.Flow;
import io.millrace.testing.Checkout;
import io.millrace.testing.Exclusive;
import io.millrace.testing.Nightly;
import io.millrace.testing.TestSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Throttled clients lose nothing, and get about their quota. They cannot reach it while another test saturates the
 * CPUs. The tolerance allows for the short periods.
 */
@Nightly
@Exclusive
@Timeout(600)
final class QuotaRatesIT {
    private static final Duration PERIOD = Duration.ofSeconds(TestSize.of(6, 10));
    private static final int TOLERANCE_PERCENT = 50;

    @TempDir
    static Path directory;

    private static ThrottledCluster cluster;
    private static Tenants tenants;

    @BeforeAll
    static void start() throws IOException {
        cluster = new ThrottledCluster(directory);
        tenants = cluster.tenants;
    }

    @AfterAll
    static void stop() {
        cluster.close();
    }

    static Stream<Case> cases() {
        return Stream.of(
                new Case("all protocols", ALL, 12, 1, PERIOD),
                new Case("forwarded", List.of(Flow.FORWARDED_PRODUCE, Flow.FORWARDED_FETCH), 12, 1, PERIOD),
                new Case("gRPC transactions and workers", List.of(Flow.GRPC_TRANSACTION, Flow.GRPC_WORK), 3, 2, PERIOD),
                new Case(
                        "Kafka transactions and a share group",
                        List.of(Flow.KAFKA_TRANSACTION, Flow.KAFKA_SHARE),
                        3,
                        2,
                        PERIOD));
    }

    @ParameterizedTest
    @MethodSource("cases")
    void clientsShareTheirQuotaWithoutLossOrRedelivery(Case clients) throws Exception {
        cluster.run(List.of(clients)).get(0).assertWithinPercentOfLimit(TOLERANCE_PERCENT);
    }

    @Test
    void theQuotaHoldsAfterAnyBrokerIsKilled() throws Exception {
        assertThat(cluster.ratesAfterEachKill(PERIOD))
                .hasSize(3)
                .allSatisfy(rates -> rates.assertWithinPercentOfLimit(TOLERANCE_PERCENT));
    }

    @Test
    void kafkasToolsSetAQuotaAndReportTheirThrottleTime() throws Exception {
        Tenant tenant = tenants.create("tools", 3);
        String user = "org.apache.kafka.tools.ConfigCommand --entity-type users --entity-name tools ";
        assertThat(kafkaTool(tenant, user + "--alter --add-config producer_byte_rate=" + LIMIT))
                .contains("Completed updating config for user tools.");
        assertThat(kafkaTool(tenant, user + "--describe"))
                .contains("Quota configs for user-principal 'tools' are producer_byte_rate=2000000.0");

        String output = kafkaTool(
                tenant,
                "org.apache.kafka.tools.ProducerPerformance --topic " + TOPIC
                        + " --num-records 10000 --record-size 2000 --throughput -1 --print-metrics");
        Matcher throttled =
                Pattern.compile("produce-throttle-time-avg:.*: *([0-9.]+)").matcher(output);
        assertThat(throttled.find()).as(output).isTrue();
        assertThat(Double.parseDouble(throttled.group(1))).isPositive();
        try (MillraceClient client = tenant.connect(0, false)) {
            assertThat(records(client)).isEqualTo(10_000);
        }
    }

    private static String kafkaTool(Tenant tenant, String arguments) throws IOException {
        Path settings = directory.resolve("client.properties");
        try (var file = Files.newBufferedWriter(settings)) {
            tenant.kafka().store(file, null);
        }
        return run(
                "java -cp " + Checkout.librariesOf("kafka") + "/* " + arguments + " --bootstrap-server "
                        + tenants.kafkaServers(),
                "--command-config",
                settings.toString());
    }

    /** librdkafka ignores the throttle time. At the low rate, requests wait for more than 10 s. */
    @Test
    void kcatLosesAndRepeatsNothing() throws Exception {
        concurrently(Stream.of("acks=0", "enable.idempotence=true")
                .flatMap(setting -> Stream.of(() -> kcat(setting, LIMIT, 10_000), () -> kcat(setting, 60_000, 800))));
    }

    private static String kcat(String setting, long limit, int records) throws Exception {
        Tenant tenant = tenants.create("kcat-" + setting.replace('=', '-') + "-" + limit, 1);
        tenant.limit(Entity.USER, Kind.BYTES_IN, limit);
        List<String> keys =
                IntStream.range(0, records).mapToObj(Integer::toString).toList();
        Path input = Files.write(
                directory.resolve(tenant.name),
                Lists.transform(keys, key -> key + ":" + "x".repeat(Traffic.RECORD_BYTES)));
        String kcat = "kcat -q -b " + tenants.kafkaServers() + " -t " + TOPIC
                + " -X security.protocol=SASL_SSL -X sasl.mechanism=PLAIN" + " -X ssl.ca.location="
                + tenants.authorities + " -X sasl.username=" + tenant.name;
        String password = "sasl.password=" + tenant.token;
        try (MillraceClient client = tenant.connect(0, false)) {
            long start = System.nanoTime();
            run(kcat + " -P -K: -X linger.ms=200 -X " + setting, "-X", password, "-l", input.toString());
            await().atMost(DEADLINE).until(() -> records(client), stored -> stored >= records);
            double seconds = (System.nanoTime() - start) / 1e9;
            assertThat((double) Files.size(input))
                    .as("a burst and one request pass at once")
                    .isLessThan(limit * (seconds + 1) + 1_100_000);
        }
        assertThat(run(kcat + " -C -e -f %k\\n", "-X", password).lines().toList())
                .as(tenant.name)
                .isEqualTo(keys);
        return setting;
    }

    private static String run(String words, String... more) throws IOException {
        try (Program program =
                Program.start(directory, Map.of(), List.of(TestBroker.concat(words.split(" ", -1), more)))) {
            assertThat(program.awaitEnd()).as(program::output).isZero();
            return program.output();
        }
    }
}
