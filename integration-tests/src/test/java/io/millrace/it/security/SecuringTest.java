package io.millrace.it.security;

import static io.millrace.it.security.SecuredStartTest.assertSecured;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import io.millrace.broker.fixture.PreferredLeaders;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCertificates;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.testing.Nightly;
import io.millrace.testing.Sampled;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.BrokerDescription;
import io.millrace.v1.CreateTokenRequest;
import io.millrace.v1.CreateUserRequest;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResult;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A running cluster becomes secured and open again, one broker after the other. So brokers of each two levels work together. */
@Nightly
@Sampled
final class SecuringTest {
    private static final int PARTITIONS = 6;
    private static final Set<ErrorCode> REFUSALS = Set.of(ErrorCode.UNAUTHENTICATED, ErrorCode.NOT_AUTHORIZED);

    @TempDir
    Path directory;

    private final TestCertificates certificates = new TestCertificates();
    private final List<ManagedChannel> channels = new ArrayList<>();
    private String token = "";

    private static PublishRequest records(String value) {
        PublishRequest.Builder request = PublishRequest.newBuilder().setTopic("orders");
        for (int partition = 0; partition < PARTITIONS; partition++) {
            request.addRecords(
                    PublishRecord.newBuilder().setPartition(partition).setValue(ByteString.copyFromUtf8(value)));
        }
        return request.build();
    }

    private static <S extends AbstractStub<S>> S forwarded(S stub) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("millrace-forward", Metadata.ASCII_STRING_MARSHALLER), "true");
        return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .withDeadlineAfter(20, TimeUnit.SECONDS);
    }

    /** Appends to every partition through one broker, whichever leads them. */
    private static void publish(ProduceServiceGrpc.ProduceServiceBlockingStub produce) {
        await().atMost(Duration.ofSeconds(60))
                .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                .untilAsserted(() -> assertThat(
                                forwarded(produce).publish(records("v")).getResultsList())
                        .noneMatch(PublishResult::hasError));
    }

    private ManagedChannel channel(TestBroker broker) throws IOException {
        return Grpc.newChannelBuilder(
                        "localhost:" + broker.broker.grpcPort(),
                        TlsChannelCredentials.newBuilder()
                                .trustManager(
                                        directory.resolve("broker-1/tls/ca.pem").toFile())
                                .build())
                .build();
    }

    private String administrator(TestBroker broker) throws IOException {
        Properties file = new Properties();
        try (var reader = Files.newBufferedReader(directory.resolve("broker-" + broker.id() + "/admin.token"))) {
            file.load(reader);
        }
        ManagedChannel channel = channel(broker);
        try {
            var local = SecuredBroker.with(file.getProperty("token"), AccessServiceGrpc.newBlockingStub(channel));
            var _ = local.createUser(CreateUserRequest.newBuilder()
                    .setName("ann")
                    .setAdministrator(true)
                    .build());
            var _ = local.createUser(
                    CreateUserRequest.newBuilder().setName("eve").build());
            String eve = local.createToken(
                            CreateTokenRequest.newBuilder().setUser("eve").build())
                    .getText();
            assertThatExceptionOfType(StatusRuntimeException.class)
                    .as("a client that logs in has the rights of its user")
                    .isThrownBy(() -> SecuredBroker.with(eve, ProduceServiceGrpc.newBlockingStub(channel))
                            .publish(records("v")))
                    .withMessageStartingWith("PERMISSION_DENIED");
            return local.createToken(
                            CreateTokenRequest.newBuilder().setUser("ann").build())
                    .getText();
        } finally {
            channel.shutdownNow();
        }
    }

    /** Returns what each broker requires, as the cluster shows it. */
    private static String levels(TestCluster cluster) {
        return cluster.describe(1).getBrokersList().stream()
                .map(BrokerDescription::getSecurity)
                .collect(Collectors.joining(" "));
    }

    /** Appends numbered records without a pause, and keeps those that were acknowledged. */
    private static final class Load implements AutoCloseable {
        private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
        private final Set<String> refusals = ConcurrentHashMap.newKeySet();
        private final CompletableFuture<Void> running;
        private volatile ProduceServiceGrpc.ProduceServiceBlockingStub produce;
        private volatile boolean isClosed;

        Load(ProduceServiceGrpc.ProduceServiceBlockingStub first) {
            produce = first;
            running = CompletableFuture.runAsync(this::run, task -> new Thread(task, "load").start());
        }

        private void run() {
            for (int number = 0; !isClosed; number++) {
                try {
                    List<PublishResult> results =
                            forwarded(produce).publish(records("" + number)).getResultsList();
                    for (int partition = 0; partition < PARTITIONS; partition++) {
                        if (!results.get(partition).hasError()) {
                            acknowledged.add(partition + "/" + number);
                        } else if (REFUSALS.contains(
                                results.get(partition).getError().getCode())) {
                            refusals.add(results.get(partition).getError().toString());
                        }
                    }
                } catch (StatusRuntimeException e) {
                    // A client repeats other failures: leaders change at each restart.
                    Status.Code code = e.getStatus().getCode();
                    if (code == Status.Code.UNAUTHENTICATED || code == Status.Code.PERMISSION_DENIED) {
                        refusals.add(e.toString());
                    }
                }
            }
        }

        void awaitProgress() {
            int before = acknowledged.size();
            await().atMost(Duration.ofSeconds(60)).until(() -> acknowledged.size() > before + PARTITIONS);
        }

        @Override
        public void close() {
            isClosed = true;
            running.orTimeout(60, TimeUnit.SECONDS).join();
        }
    }

    /** Returns a client of a broker: with TLS and a login once there is a user. */
    private ProduceServiceGrpc.ProduceServiceBlockingStub client(TestBroker broker) throws IOException {
        if (token.isEmpty()) {
            return broker.produce();
        }
        ManagedChannel channel = channel(broker);
        channels.add(channel);
        return ProduceServiceGrpc.newBlockingStub(channel).withCallCredentials(SecuredBroker.bearer(token));
    }

    /** Restarts a broker, while the load goes through the next one. */
    private TestBroker restart(TestCluster cluster, Load load, int id, String... settings) throws IOException {
        load.produce = client(cluster.broker(id % 3 + 1));
        cluster.stop(id);
        load.awaitProgress();
        TestBroker broker = cluster.start(id, settings);
        cluster.awaitReady();
        publish(client(broker));
        load.awaitProgress();
        return broker;
    }

    private static void awaitLevels(TestCluster cluster, String expected) {
        await().atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(levels(cluster)).startsWith(expected));
    }

    @AfterEach
    void closeChannels() {
        channels.forEach(ManagedChannel::shutdownNow);
    }

    @Test
    void aClusterUnderLoadBecomesSecuredAndOpensAgain() throws Exception {
        for (int id = 1; id <= 4; id++) {
            certificates.broker(directory.resolve("broker-" + id + "/tls"), id);
        }
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            cluster.broker(1).createTopic("orders", PARTITIONS);
            Load load = new Load(cluster.broker(1).produce());
            try (load) {
                secure(cluster, load);
                assertSecured(cluster.join(4)); // without a setting
                cluster.stop(4);
                open(cluster, load);
            }
            assertThat(load.refusals).isEmpty();
            // A shard that is between two leaders would refuse the subscription.
            PreferredLeaders.elect(cluster);
            Set<String> unread = new HashSet<>(load.acknowledged);
            var records = forwarded(cluster.broker(1).fetch())
                    .subscribe(SubscribeRequest.newBuilder()
                            .setTopic("orders")
                            .setFrom(StartPoint.newBuilder().setStart(true))
                            .build());
            while (!unread.isEmpty()) { // the call's deadline ends the wait for a lost record
                records.next()
                        .getRecordsList()
                        .forEach(record -> unread.remove(
                                record.getPartition() + "/" + record.getValue().toStringUtf8()));
            }
        }
    }

    private void secure(TestCluster cluster, Load load) throws IOException {
        List<String> shown = List.of("brokers off off", "brokers brokers off", "brokers brokers brokers");
        for (int id = 1; id <= 3; id++) {
            restart(cluster, load, id, "security=brokers");
            awaitLevels(cluster, shown.get(id - 1));
        }
        assertThatExceptionOfType(StatusRuntimeException.class)
                .as("clients without a login manage no users")
                .isThrownBy(() -> AccessServiceGrpc.newBlockingStub(
                                cluster.broker(1).channel())
                        .createUser(CreateUserRequest.newBuilder()
                                .setName("mallory")
                                .build()));
        token = administrator(cluster.broker(1));
        for (int id = 1; id <= 3; id++) {
            publish(client(cluster.broker(id))); // until each broker knows the token
        }
        for (int id = 1; id <= 3; id++) {
            assertSecured(restart(cluster, load, id, "security=on"));
        }
        assertSecured(restart(cluster, load, 1)); // the setting was lost
    }

    private void open(TestCluster cluster, Load load) throws IOException {
        load.produce = client(cluster.broker(2));
        cluster.stop(1);
        assertThatThrownBy(() -> cluster.start(1, "security=off")).hasMessageContaining("this broker is secured");
        for (int id = 1; id <= 3; id++) {
            restart(cluster, load, id, "security=brokers");
        }
        awaitLevels(cluster, "brokers brokers brokers");
        token = "";
        for (int id = 1; id <= 3; id++) {
            restart(cluster, load, id, "security=off");
        }
        restart(cluster, load, 1);
        awaitLevels(cluster, "off off off");
    }
}
