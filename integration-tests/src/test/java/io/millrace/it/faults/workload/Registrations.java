package io.millrace.it.faults.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.millrace.broker.fixture.NumberedSchemas;
import io.millrace.broker.metadata.image.SchemasTopic;
import io.millrace.client.NewTopic;
import io.millrace.client.Schemas;
import io.millrace.it.faults.testbed.Activity;
import io.millrace.it.faults.testbed.Records;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.faults.testbed.Waits;
import io.millrace.v1.DescribeSchemaRequest;
import io.millrace.v1.RegisterSchemaRequest;
import io.millrace.v1.RegisterSchemaResponse;
import io.millrace.v1.SchemaServiceGrpc;
import io.millrace.v1.SchemaSource;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Twenty writers register schemas at random brokers, four at the same moment. No ID or version gets two schemas, and no
 * broker denies an acknowledged ID.
 */
public final class Registrations extends Activity {
    private static final int WRITERS = 20;
    private static final int TURNS = 5;
    private static final long TURN_MILLIS = 2_000;

    /** No fault explains these responses. */
    private static final Set<Status.Code> REFUSALS = Set.of(Status.Code.NOT_FOUND, Status.Code.INVALID_ARGUMENT);

    private final Map<Integer, Acknowledged> byId = new ConcurrentHashMap<>();
    private final Map<String, ManagedChannel> channels = new ConcurrentHashMap<>();
    private final AtomicInteger numbers = new AtomicInteger();

    private record Acknowledged(String subject, int version, String text) {}

    public Registrations(Round round, long seed) {
        super("registrations", round, seed);
        Map<String, String> settings = new HashMap<>(SchemasTopic.SETTINGS);
        settings.put("max.compaction.lag.millis", "3000");
        testbed.cluster()
                .createTopic(NewTopic.of(SchemasTopic.NAME, 1).replicatedBy(3).configuredBy(settings));
        round.addTopic(SchemasTopic.NAME);
    }

    @Override
    public void start() {
        for (String address : testbed.addresses()) {
            ManagedChannel channel = testbed.cluster().credentials().grpcChannel(address);
            channels.put(address, channel);
            own((AutoCloseable) channel::shutdownNow);
        }
        for (int writer = 0; writer < WRITERS; writer++) {
            int turn = writer % TURNS;
            startWriter(running -> {
                while (running.getAsBoolean()) {
                    if (awaitNextTurn() == turn) {
                        register(numbers.incrementAndGet());
                    }
                }
            });
        }
    }

    /** Returns the channels to the current addresses of the brokers, including the one that may join later. */
    private List<ManagedChannel> brokers() {
        return IntStream.rangeClosed(1, testbed.cluster().capacity())
                .mapToObj(id ->
                        Objects.requireNonNull(channels.get(testbed.cluster().bootstrap(id))))
                .toList();
    }

    private static int awaitNextTurn() {
        long now = TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
        Waits.pause(TURN_MILLIS - Math.floorMod(now, TURN_MILLIS));
        return Math.floorMod(Math.floorDiv(now, TURN_MILLIS), TURNS);
    }

    /** Retries until the schema is acknowledged, so that no abandoned request can change the topic during the final checks. */
    private void register(int number) {
        String subject = round.name(number % 2 + "-value");
        String text = NumberedSchemas.text(number);
        RegisterSchemaRequest request = RegisterSchemaRequest.newBuilder()
                .setSubject(subject)
                .setSchema(SchemaSource.newBuilder().setType("AVRO").setText(text))
                .build();
        RegisterSchemaResponse response = Waits.eventually("a registration")
                .atMost(Waits.RECOVERY.multipliedBy(2))
                .pollInterval(Duration.ofSeconds(1))
                .until(() -> call(oneOf(brokers()), stub -> stub.registerSchema(request)), Optional::isPresent)
                .orElseThrow();
        assertThat(byId.put(response.getId(), new Acknowledged(subject, response.getVersion(), text)))
                .as("another schema with the ID %d", response.getId())
                .isNull();

        DescribeSchemaRequest read =
                DescribeSchemaRequest.newBuilder().setId(response.getId()).build();
        for (ManagedChannel broker : brokers()) {
            call(broker, stub -> stub.describeSchema(read)).ifPresent(found -> {
                assertThat(found.getSchema().getText())
                        .as("schema %d at %s", read.getId(), broker.authority())
                        .isEqualTo(text);
                countProgress();
            });
        }
    }

    /** Returns the response, or nothing if a fault has prevented it. */
    private static <T> Optional<T> call(
            ManagedChannel broker, Function<SchemaServiceGrpc.SchemaServiceBlockingStub, T> call) {
        broker.resetConnectBackoff();
        try {
            return Optional.of(
                    call.apply(SchemaServiceGrpc.newBlockingStub(broker).withDeadlineAfter(5, TimeUnit.SECONDS)));
        } catch (StatusRuntimeException e) {
            if (REFUSALS.contains(e.getStatus().getCode())) {
                throw new IllegalStateException("The broker at " + broker.authority() + " has refused a request", e);
            }
            return Optional.empty();
        }
    }

    @Override
    public String verify() {
        // The final checks compare the topic with its copies, so its compaction must be complete.
        eventually("one record is left of each key")
                .untilAsserted(() -> assertThat(Records.readAll(testbed.client(), SchemasTopic.NAME))
                        .map(record -> Records.text(record.key()))
                        .doesNotHaveDuplicates());
        Schemas schemas = testbed.client().schemas();
        byId.forEach((id, expected) -> assertThat(
                        Waits.retry("a version", () -> schemas.version(expected.subject(), expected.version())))
                .returns(id, Schemas.Version::id)
                .returns(expected.text(), found -> found.schema().text()));
        assertThat(Waits.retry("the subjects", schemas::list).stream()
                        .mapToInt(Schemas.Subject::versionCount)
                        .sum())
                .as("the number of versions")
                .isEqualTo(byId.size());
        return byId.size() + " schemas, and " + progress() + " reads right after their registration";
    }
}
