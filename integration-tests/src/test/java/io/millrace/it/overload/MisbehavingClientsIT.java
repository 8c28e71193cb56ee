package io.millrace.it.overload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.SecuredForkedBroker;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.FullStage;
import io.millrace.testing.Nightly;
import io.millrace.testing.TestSize;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A broker with a heap of 256 MiB and 1,024 open files faces 200 clients at each port that stall, trickle, flood, or
 * send the largest legal requests. It stays up, and every call of a well-behaved client succeeds. The test prints the
 * latencies of those calls, while the other clients connect and afterwards.
 */
@FullStage
@AlsoNightly
@Timeout(value = 15, unit = TimeUnit.MINUTES)
final class MisbehavingClientsIT {
    private static final int CLIENTS = 200;

    /** A common default, and too few for all clients. */
    private static final int OPEN_FILES = 1_024;

    private static final Duration CONNECTING = Duration.ofSeconds(10);
    private static final Duration TIME = TestSize.of(Duration.ofSeconds(5), Duration.ofSeconds(60));

    @TempDir
    Path directory;

    private interface Call {
        void run() throws Exception;
    }

    private ForkedBroker.Builder smallBroker() {
        return ForkedBroker.in(directory)
                .heap("256m")
                .under("bash", "-c", "ulimit -n " + OPEN_FILES + " && exec \"$@\"", "bash");
    }

    @Test
    @Nightly
    void withoutLogins() throws Exception {
        try (ForkedBroker broker =
                smallBroker().with("--set=kafka.port=0", "--set=amqp.port=0").start()) {
            overload(broker, "guest", LoadTarget::open);
        }
    }

    @Test
    void withTlsAndLogins() throws Exception {
        try (SecuredForkedBroker secured = new SecuredForkedBroker(directory, smallBroker())) {
            String token = secured.administrator().token();
            Path authority = Path.of(secured.authorities());
            overload(secured.process(), secured.administrator().user(), port -> new LoadTarget(port, authority, token));
        }
    }

    private static void overload(ForkedBroker broker, String user, Function<Integer, LoadTarget> targets)
            throws Exception {
        LoadTarget grpc = targets.apply(broker.port("grpcPort"));
        LoadTarget http = targets.apply(broker.port("httpPort"));
        LoadTarget kafka = targets.apply(broker.port("kafkaPort"));
        LoadTarget amqp = targets.apply(broker.port("amqpPort"));
        GrpcLoad.prepare(grpc);
        AmqpLoad.prepare(amqp, user);
        try (var grpcClient = new GrpcLoad.RoundTrip(grpc);
                var kafkaClient = new KafkaLoad.RoundTrip(kafka, user);
                var amqpClient = new AmqpLoad.RoundTrip(amqp, user)) {
            Map<String, Call> calls = new TreeMap<>(Map.of(
                    "gRPC", grpcClient::run,
                    "HTTP", new HttpLoad.RoundTrip(http)::run,
                    "Kafka", kafkaClient::run,
                    "AMQP", amqpClient::run,
                    "/livez", new HttpLoad.RoundTrip(http)::probe));
            runOnce(calls);
            Duration longest = TIME.plusMinutes(1);
            try (var _ = new GrpcLoad(grpc, CLIENTS, longest);
                    var _ = new HttpLoad(http, CLIENTS, longest);
                    var _ = new KafkaLoad(kafka, user, CLIENTS, longest);
                    var _ = new AmqpLoad(amqp, user, CLIENTS, longest)) {
                measure("connecting", CONNECTING, calls);
                measure("connected", TIME, calls);
            }
            runOnce(calls);
        } finally {
            assertThat(broker.process().isAlive()).as("the broker runs").isTrue();
        }
        assertThat(Files.readAllLines(broker.log()))
                .noneMatch(line -> line.contains("OutOf") || line.contains("Too many open files"));
    }

    private static void runOnce(Map<String, Call> calls) throws Exception {
        for (Call call : calls.values()) {
            call.run();
        }
    }

    private static void measure(String phase, Duration time, Map<String, Call> calls) {
        ScheduledExecutorService threads = Executors.newScheduledThreadPool(calls.size());
        try {
            long end = System.nanoTime() + time.toNanos();
            List<CompletableFuture<Void>> all = new ArrayList<>();
            calls.forEach((name, call) -> {
                CompletableFuture<List<Long>> done = new CompletableFuture<>();
                List<Long> millis = new ArrayList<>();
                var repeated = threads.scheduleWithFixedDelay(
                        () -> timed(name, call, end, millis, done), 0, 20, TimeUnit.MILLISECONDS);
                all.add(done.whenComplete((times, failure) -> repeated.cancel(false))
                        .thenAccept(times -> print(phase, name, times)));
            });
            CompletableFuture.allOf(all.toArray(CompletableFuture[]::new)).join();
        } finally {
            threads.shutdownNow();
        }
    }

    private static void timed(String name, Call call, long end, List<Long> millis, CompletableFuture<List<Long>> done) {
        long begin = System.nanoTime();
        try {
            call.run();
            millis.add(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin));
            if (System.nanoTime() - end > 0) {
                done.complete(millis.stream().sorted().toList());
            }
        } catch (Exception | AssertionError e) {
            done.completeExceptionally(new AssertionError("A call of the well-behaved " + name + " client failed", e));
        }
    }

    private static void print(String phase, String name, List<Long> sorted) {
        int count = sorted.size();
        System.out.printf(
                Locale.ROOT,
                "overload: %-10s %-6s %4d calls, median %4d ms, p99 %5d ms, maximum %5d ms%n",
                phase,
                name,
                count,
                sorted.get(count / 2),
                sorted.get(count * 99 / 100),
                sorted.get(count - 1));
    }
}
