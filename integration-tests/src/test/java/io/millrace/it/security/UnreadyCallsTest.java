package io.millrace.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.TlsChannelCredentials;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.AccessServiceGrpc.AccessServiceBlockingStub;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.CreateTokenRequest;
import io.millrace.v1.CreateUserRequest;
import io.millrace.v1.DeleteTopicRequest;
import io.millrace.v1.ListTopicsRequest;
import io.millrace.v1.ListUnreadyClientsRequest;
import io.millrace.v1.ListUnreadyClientsResponse;
import io.millrace.v1.UnreadyClient;
import io.millrace.v1.UnreadyReason;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker that prepares its security counts the clients that it would refuse later. */
@FullStage
final class UnreadyCallsTest {
    @TempDir
    Path directory;

    private static ListUnreadyClientsResponse list(AccessServiceBlockingStub access) {
        return access.listUnreadyClients(ListUnreadyClientsRequest.getDefaultInstance());
    }

    private static long calls(ListUnreadyClientsResponse response, UnreadyReason reason) {
        return response.getClientsList().stream()
                .filter(client -> client.getReason() == reason)
                .mapToLong(UnreadyClient::getCalls)
                .sum();
    }

    @Test
    void countsClientsWithoutTlsWithoutALoginAndWithoutARule() throws Exception {
        try (TestBroker broker = TestBroker.start(directory, "security=brokers")) {
            var _ = broker.admin().listTopics(ListTopicsRequest.getDefaultInstance());
            ManagedChannel channel = Grpc.newChannelBuilder(
                            "localhost:" + broker.broker.grpcPort(),
                            TlsChannelCredentials.newBuilder()
                                    .trustManager(
                                            directory.resolve("tls/ca.pem").toFile())
                                    .build())
                    .userAgent("billing")
                    .build();
            try {
                Properties file = new Properties();
                try (var reader = Files.newBufferedReader(directory.resolve("admin.token"))) {
                    file.load(reader);
                }
                AccessServiceBlockingStub admin =
                        SecuredBroker.with(file.getProperty("token"), AccessServiceGrpc.newBlockingStub(channel));
                var _ = admin.createUser(
                        CreateUserRequest.newBuilder().setName("eve").build());
                String eve = admin.createToken(
                                CreateTokenRequest.newBuilder().setUser("eve").build())
                        .getText();
                var _ = AdminServiceGrpc.newBlockingStub(channel).listTopics(ListTopicsRequest.getDefaultInstance());
                assertThatThrownBy(() -> SecuredBroker.with(eve, AdminServiceGrpc.newBlockingStub(channel))
                                .deleteTopic(DeleteTopicRequest.newBuilder()
                                        .setName("orders")
                                        .build()))
                        .hasMessageStartingWith("PERMISSION_DENIED");

                ListUnreadyClientsResponse found = list(admin);
                assertThat(found.getSinceMillis()).isPositive();
                assertThat(calls(found, UnreadyReason.UNREADY_PLAINTEXT)).isEqualTo(1);
                assertThat(found.getClientsList())
                        .filteredOn(client -> client.getReason() == UnreadyReason.UNREADY_NO_LOGIN)
                        .singleElement()
                        .satisfies(client -> assertThat(client.getClientId()).isEqualTo("billing"));
                assertThat(found.getClientsList())
                        .filteredOn(client -> client.getReason() == UnreadyReason.UNREADY_NO_RULE)
                        .singleElement()
                        .satisfies(client -> {
                            assertThat(client.getUser()).isEqualTo("eve");
                            assertThat(client.getAddress()).isEqualTo("127.0.0.1");
                        });
            } finally {
                channel.shutdownNow();
            }
        }
    }

    @Test
    void anOpenBrokerDoesNotCount() {
        try (TestBroker broker = TestBroker.start(directory)) {
            assertThat(list(AccessServiceGrpc.newBlockingStub(broker.channel())).getSinceMillis())
                    .isZero();
        }
    }
}
