package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a faulty client sends: the connection is closed, and other clients notice nothing. */
@FullStage
class BadFrameTest {
    private static final short API_VERSIONS = 18;

    private static TestBroker broker;

    @BeforeAll
    static void borrow(@Shared TestBroker shared) {
        broker = shared;
    }

    private static Socket connect() throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.kafkaPort());
        socket.setSoTimeout(20_000);
        return socket;
    }

    private static void assertClosed(byte[] sent) throws IOException {
        try (Socket socket = connect()) {
            OutputStream out = socket.getOutputStream();
            out.write(sent);
            out.flush();
            int read;
            try {
                read = socket.getInputStream().read();
            } catch (SocketException e) {
                read = -1; // reset, since it sent more than was read
            }
            assertThat(read).isEqualTo(-1);
        }
    }

    private static byte[] request(int api, int version) {
        return ByteBuffer.allocate(14)
                .putInt(10)
                .putShort((short) api)
                .putShort((short) version)
                .putInt(7)
                .putShort((short) -1)
                .array();
    }

    @Test
    void closesWhatIsNoRequest() throws Exception {
        assertClosed("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        assertClosed(ByteBuffer.allocate(4).putInt(Integer.MAX_VALUE).array());
        assertClosed(ByteBuffer.allocate(4).putInt(-1).array());
        assertClosed(request(999, 0));
        assertClosed(request(1, 99));
    }

    @Test
    void closesAfterAFailedBatchThatHasNoResponse() throws Exception {
        short produce = 0;
        var request = Requests.request(
                produce,
                "{acks: 0, timeoutMs: 5000, topicData: [{name: 'absent', partitionData: [{index: 0, records: 1}]}]}");
        try (Socket socket = connect()) {
            assertThatExceptionOfType(EOFException.class)
                    .isThrownBy(() -> Requests.ask(socket, produce, (short) 9, request));
        }
    }

    /** The timeout of a partial request, 30 s, is longer than that of this socket. */
    @Test
    void theIdleTimeCountsAfterARequest(@TempDir Path other) throws Exception {
        var versions = Requests.request(API_VERSIONS, "{}");
        try (TestBroker impatient = TestBroker.startWithKafka(other, "kafka.idle-time=4s");
                Socket socket = new Socket(InetAddress.getLoopbackAddress(), impatient.kafkaPort())) {
            socket.setSoTimeout(20_000);
            var _ = Requests.ask(socket, API_VERSIONS, (short) 0, versions);
            assertThat(socket.getInputStream().read()).isEqualTo(-1);
        }
    }

    /** A newer client learns the versions of this broker, and asks again. */
    @Test
    void tellsItsVersionsToANewerClient() throws Exception {
        try (Socket socket = connect()) {
            socket.getOutputStream().write(request(API_VERSIONS, 99));
            DataInputStream in = new DataInputStream(socket.getInputStream());
            assertThat(in.readInt()).isGreaterThan(10);
            assertThat(in.readInt()).as("correlation id").isEqualTo(7);
            assertThat(in.readShort()).as("UNSUPPORTED_VERSION").isEqualTo((short) 35);
            assertThat(in.readInt()).as("number of APIs").isGreaterThan(5);
        }
    }
}
