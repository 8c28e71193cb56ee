package io.millrace.client.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.tls.Authority;
import io.millrace.tls.Identity;
import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLServerSocket;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A new version of gRPC could disable the handler without any other sign. The server here speaks bare HTTP/2. */
final class LargeFramesTest {
    private static final InetAddress HOST = InetAddress.getLoopbackAddress();
    private static final int TIMEOUT_MILLIS = 20_000;
    private static final int PREFACE_BYTES = 24;
    private static final int SETTINGS = 4;
    private static final int MAX_FRAME_SIZE = 5;
    private static final byte[] SETTINGS_WITH_SEVEN_STREAMS = HexFormat.of().parseHex("000006040000000000000300000007");

    @Test
    void asksForLargeFramesAndLearnsTheLimitOfCalls() throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, HOST)) {
            check(server, client(server).usePlaintext());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TLSv1.2", "TLSv1.3"})
    void doesSoOverTls(String protocol) throws IOException, GeneralSecurityException {
        SecureRandom random = new SecureRandom();
        Authority authority = Authority.create(Instant.now(), Duration.ofDays(1), random);
        Identity broker =
                authority.broker(1, List.of(HOST.getHostAddress()), Instant.now(), Duration.ofDays(1), random);
        JdkSslContext tls = (JdkSslContext)
                SslContextBuilder.forServer(broker.key(), broker.chain()).build();
        try (SSLServerSocket server =
                (SSLServerSocket) tls.context().getServerSocketFactory().createServerSocket(0, 1, HOST)) {
            SSLParameters parameters = server.getSSLParameters();
            parameters.setProtocols(new String[] {protocol});
            parameters.setApplicationProtocols(new String[] {"h2"});
            server.setSSLParameters(parameters);
            check(
                    server,
                    client(server)
                            .sslContext(GrpcSslContexts.forClient()
                                    .trustManager(authority.identity().certificate())
                                    .build()));
        }
    }

    private static NettyChannelBuilder client(ServerSocket server) {
        return NettyChannelBuilder.forAddress(HOST.getHostAddress(), server.getLocalPort());
    }

    private static void check(ServerSocket server, NettyChannelBuilder client) throws IOException {
        AtomicInteger maxCalls = new AtomicInteger();
        ManagedChannel channel = LargeFrames.request(client, maxCalls::set).build();
        var _ = channel.getState(true);
        server.setSoTimeout(TIMEOUT_MILLIS);
        try (Socket socket = server.accept()) {
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write(SETTINGS_WITH_SEVEN_STREAMS);

            assertThat(awaitFrameSize(new DataInputStream(socket.getInputStream())))
                    .isEqualTo(256 << 10);
            await().until(() -> maxCalls.get() == 7);
        } finally {
            channel.shutdownNow();
        }
    }

    private static int awaitFrameSize(DataInputStream frames) throws IOException {
        frames.skipNBytes(PREFACE_BYTES);
        while (true) {
            int lengthAndType = frames.readInt();
            frames.skipNBytes(1 + Integer.BYTES); // flags and stream
            ByteBuffer payload = ByteBuffer.wrap(frames.readNBytes(lengthAndType >>> 8));
            while ((lengthAndType & 0xFF) == SETTINGS && payload.hasRemaining()) {
                int setting = payload.getShort();
                int value = payload.getInt();
                if (setting == MAX_FRAME_SIZE) {
                    return value;
                }
            }
        }
    }
}
