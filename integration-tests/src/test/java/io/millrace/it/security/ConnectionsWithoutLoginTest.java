package io.millrace.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.grpc.ConnectivityState;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.testing.FullStage;
import io.millrace.v1.WhoAmIRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The gRPC and HTTP ports of a secured broker share one limit for connections without a login. */
@FullStage
final class ConnectionsWithoutLoginTest {
    /** Shorter than the time after which a connection without a login is closed in any case. */
    private static final Duration SOON = Duration.ofSeconds(8);

    @TempDir
    Path directory;

    private final List<Socket> sockets = new ArrayList<>();
    private SecuredBroker secured;

    @BeforeEach
    void start() throws IOException {
        secured = new SecuredBroker(directory, "limits.connections-without-login=1");
    }

    @AfterEach
    void stop() throws IOException {
        for (Socket socket : sockets) {
            socket.close();
        }
        secured.close();
    }

    private void connect(int port) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        socket.setSoTimeout(10);
        sockets.add(socket);
    }

    private static boolean isOpen(Socket socket) {
        try {
            return socket.getInputStream().read() >= 0;
        } catch (IOException e) {
            return e instanceof SocketTimeoutException;
        }
    }

    @Test
    void silentConnectionsDisplaceEachOtherButNoClientWithALogin() throws IOException {
        var _ = secured.access(secured.adminToken()).whoAmI(WhoAmIRequest.getDefaultInstance());
        for (int i = 0; i < 3; i++) {
            connect(secured.broker.broker.grpcPort());
            connect(secured.broker.broker.httpPort());
        }

        Awaitility.await()
                .atMost(SOON)
                .untilAsserted(() ->
                        assertThat(sockets).filteredOn(socket -> isOpen(socket)).hasSize(1));
        assertThat(secured.channel.getState(false)).isEqualTo(ConnectivityState.READY);
    }

    @Test
    void anOpenCallDoesNotKeepItsConnection() throws IOException {
        var watch = HealthGrpc.newBlockingStub(secured.channel)
                .withDeadlineAfter(30, TimeUnit.SECONDS)
                .watch(HealthCheckRequest.getDefaultInstance());
        var _ = watch.next();

        connect(secured.broker.broker.grpcPort());

        assertThatExceptionOfType(StatusRuntimeException.class)
                .isThrownBy(watch::next)
                .extracting(end -> end.getStatus().getCode())
                .isEqualTo(Status.Code.UNAVAILABLE);
    }

    private static List<String> connectionHeader(HttpResponse<String> response) {
        assertThat(response.statusCode()).isEqualTo(200);
        return response.headers().allValues("Connection");
    }

    @Test
    void onlyALoginKeepsAnHttpConnectionAlive() throws Exception {
        String[] login = {"Authorization", "Bearer " + secured.adminToken()};
        String whoAmI = "/api/millrace.v1.AccessService/WhoAmI";

        assertThat(connectionHeader(secured.send("/livez", null))).containsExactly("close");
        assertThat(connectionHeader(secured.send("/", null))).containsExactly("close");
        assertThat(connectionHeader(secured.send("/metrics", null, login))).isEmpty();
        assertThat(connectionHeader(secured.send(whoAmI, "{}", login))).isEmpty();
    }
}
