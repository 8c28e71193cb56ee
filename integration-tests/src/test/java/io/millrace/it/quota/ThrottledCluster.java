package io.millrace.it.quota;

import static io.millrace.it.quota.Tenants.DEADLINE;
import static io.millrace.it.quota.Tenants.TOPIC;
import static io.millrace.it.quota.Traffic.concurrently;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import com.google.common.collect.Maps;
import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.TestCertificates;
import io.millrace.client.Consumer;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Quotas.Entity;
import io.millrace.client.admin.Quotas.Kind;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.quota.Tenants.Tenant;
import io.millrace.it.quota.Traffic.Flow;
import io.millrace.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Phaser;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** Three secured broker processes, whose tenants write and read as fast as a quota of 2 MB/s lets them. */
public final class ThrottledCluster implements AutoCloseable {
    public static final long LIMIT = 2_000_000;
    public static final List<Flow> GRPC = List.of(Flow.GRPC_PRODUCE, Flow.GRPC_FETCH);
    public static final List<Flow> KAFKA = List.of(Flow.KAFKA_PRODUCE, Flow.KAFKA_FETCH);
    public static final List<Flow> AMQP = List.of(Flow.AMQP_PUBLISH, Flow.AMQP_CONSUME);
    public static final List<Flow> ALL =
            Stream.of(GRPC, KAFKA, AMQP).flatMap(List::stream).toList();
    public static final Duration WARM_UP = Duration.ofSeconds(5);

    public final Tenants tenants;
    private final ForkedCluster cluster;

    /** @param clients of each flow */
    public record Case(String name, List<Flow> flows, int partitions, int clients, Duration time) {}

    /** The bytes per second that a tenant wrote and read. */
    public record Rates(String name, double in, double out) {
        public void assertWithinPercentOfLimit(int percent) {
            assertThat(List.of(in, out))
                    .as(name)
                    .allSatisfy(rate -> assertThat(rate).isCloseTo((double) LIMIT, withinPercentage(percent)));
        }
    }

    public ThrottledCluster(Path directory) throws IOException {
        cluster = ForkedCluster.in(directory)
                .brokers(0)
                .capacity(3)
                .onLoopback()
                .settings("security=on", "storage.shards=1", "amqp.management-port=-1")
                .start();
        try {
            cluster.useSeeds(3);
            TestCertificates certificates = new TestCertificates();
            List<Tenants.Ports> ports = new ArrayList<>();
            for (int id = 1; id <= 3; id++) {
                certificates.broker(directory.resolve("broker-" + id + "/data/tls"), id);
                List<Integer> free = FreePorts.take(2);
                ports.add(new Tenants.Ports(cluster.bootstrap(id), free.get(0), free.get(1)));
                cluster.configure(id, List.of("kafka.port=" + free.get(0), "amqp.port=" + free.get(1)));
                cluster.join();
            }
            cluster.ids().forEach(cluster::awaitReady);
            tenants = new Tenants(directory, cluster.data(1), ports);
            awaitHealthy();
        } catch (IOException | RuntimeException e) {
            cluster.close();
            throw e;
        }
    }

    private void awaitHealthy() {
        await().atMost(DEADLINE)
                .ignoreExceptionsMatching(Failures::isRetriable)
                .until(() -> tenants.admin.admin().describeCluster().problems(), List::isEmpty);
    }

    /**
     * Runs the cases at the same time, each as its own tenant. Checks that every client makes progress, that each
     * acknowledged record is stored once, and that no group rebalances and no lease ends.
     */
    public List<Rates> run(List<Case> cases) throws Exception {
        // Clients without a limit would take the processors from the measurements of the others.
        Phaser together = new Phaser(cases.size());
        return concurrently(cases.stream().map(wanted -> () -> {
            try {
                return measure(wanted, together::arriveAndAwaitAdvance);
            } finally {
                together.arriveAndDeregister();
            }
        }));
    }

    private Rates measure(Case wanted, Runnable awaitOthers) throws Exception {
        Tenant tenant = tenants.create(wanted.name().replaceAll("\\W+", "-"), wanted.partitions());
        try (Traffic traffic = new Traffic(tenant, wanted.clients() > 2 ? 24 : 480);
                MillraceClient client = tenant.connect(0, false)) {
            fillAndLimit(tenant, wanted.flows(), wanted.time());
            long before = records(client);
            awaitOthers.run();
            flood(traffic, wanted.flows(), wanted.clients());
            Map<Flow, Long> begun = Maps.toMap(wanted.flows(), flow -> traffic.bytes(flow::equals));
            Rates rates = rates(wanted.name(), traffic, wanted.time());
            begun.forEach((flow, bytes) ->
                    assertThat(traffic.bytes(flow::equals)).as(flow.name()).isGreaterThan(bytes));
            awaitOthers.run();
            traffic.finish();

            assertThat(traffic.disruptions)
                    .as("rebalances and redeliveries: " + wanted.name())
                    .hasValue(0);
            if (!wanted.name().contains("transactions")) { // their markers take offsets
                assertThat((records(client) - before) * Traffic.RECORD_BYTES)
                        .as("stored bytes: " + wanted.name())
                        .isEqualTo(traffic.bytes(flow -> flow.kind() == Kind.BYTES_IN && !flow.isAmqp()));
                client.admin().deleteTopic(TOPIC);
            }
            return rates;
        }
    }

    /** Kills each broker in turn, and returns the rates over a period that begins ten seconds later. */
    public List<Rates> ratesAfterEachKill(Duration time) throws Exception {
        Tenant tenant = tenants.create("failover", 12);
        List<Flow> flows = ALL.stream().filter(flow -> !flow.isAmqp()).toList();
        try (Traffic traffic = new Traffic(tenant, 480)) {
            fillAndLimit(tenant, flows, time.multipliedBy(3));
            flood(traffic, flows, 1);
            List<Rates> rates = new ArrayList<>();
            for (int id : cluster.ids()) {
                cluster.kill(id);
                try {
                    pass(Duration.ofSeconds(10));
                    rates.add(rates("from 10 s after kill -9 of broker " + id, traffic, time));
                } finally {
                    cluster.restart(id);
                    awaitHealthy();
                }
            }
            traffic.finish();
            return rates;
        }
    }

    static long records(MillraceClient client) {
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign(TOPIC);
            return consumer.endOffsets(consumer.assignment()).values().stream()
                    .mapToLong(Long::longValue)
                    .sum();
        }
    }

    /** Gives the readers a backlog, so that the writers' limit does not hold them back. */
    public static void fillAndLimit(Tenant tenant, List<Flow> flows, Duration time) throws Exception {
        for (Flow flow : flows) {
            if (flow.kind() == Kind.BYTES_OUT) {
                Traffic.fill(tenant, flow, 240, LIMIT * (5 + time.toSeconds() / 3));
            }
        }
        tenant.limit(Entity.NAMESPACE, Kind.BYTES_IN, LIMIT);
        tenant.limit(Entity.NAMESPACE, Kind.BYTES_OUT, LIMIT);
    }

    public static void flood(Traffic traffic, List<Flow> flows, int clients) {
        flows.forEach(flow -> traffic.start(flow, clients));
        flows.forEach(flow -> traffic.awaitBytes(flow, 1));
        pass(WARM_UP);
    }

    public static void pass(Duration time) {
        await().pollDelay(time).forever().until(() -> true);
    }

    private static Rates rates(String name, Traffic traffic, Duration time) {
        ToLongFunction<Kind> bytes = kind -> traffic.bytes(flow -> flow.kind() == kind);
        long written = bytes.applyAsLong(Kind.BYTES_IN);
        long read = bytes.applyAsLong(Kind.BYTES_OUT);
        long start = System.nanoTime();
        pass(time);
        double seconds = (System.nanoTime() - start) / 1e9;
        double in = (bytes.applyAsLong(Kind.BYTES_IN) - written) / seconds;
        double out = (bytes.applyAsLong(Kind.BYTES_OUT) - read) / seconds;
        return new Rates(name, in, out);
    }

    @Override
    public void close() {
        cluster.close();
        tenants.close();
    }
}
