package io.millrace.amqp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.Method;
import io.millrace.testing.FullStage;
import io.netty.buffer.ByteBufUtil;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Clients that break the protocol: each gets the protocol's error, and the broker continues to serve others. */
@FullStage
final class BadClientTest extends BrokerFixture {
    private static final String GREETING = "AMQP\0\0\u0009\u0001";

    private Socket socket;
    private DataOutputStream out;

    @BeforeEach
    void connect() throws IOException {
        socket = new Socket(InetAddress.getLoopbackAddress(), broker.amqpPort());
        socket.setSoTimeout(30_000);
        out = new DataOutputStream(socket.getOutputStream());
    }

    @AfterEach
    void theBrokerServesOthers() throws Exception {
        socket.close();
        try (Connection other = broker.amqpClients().newConnection()) {
            Channel served = other.createChannel();
            served.queueDeclare("others", true, false, false, null);
            served.basicPublish("", "others", null, "x".getBytes(UTF_8));
            assertThat(served.basicGet("others", true)).isNotNull();
        }
    }

    private void send(int channel, Method method) throws IOException {
        ((com.rabbitmq.client.impl.Method) method).toFrame(channel).writeTo(out);
    }

    private void open() throws IOException {
        out.write(GREETING.getBytes(ISO_8859_1));
        send(0, new AMQP.Connection.StartOk.Builder().response("\0guest\0guest").build());
        send(
                0,
                new AMQP.Connection.TuneOk.Builder()
                        .channelMax(2_047)
                        .frameMax(131_072)
                        .build());
        send(0, new AMQP.Connection.Open.Builder().virtualHost("/").build());
    }

    private void publish(int channel, String header) throws IOException {
        send(channel, new AMQP.Basic.Publish.Builder().routingKey("others").build());
        out.write(ByteBufUtil.decodeHexDump(header));
    }

    /** Returns all that the broker sends until it closes the connection. */
    private String answer() throws IOException {
        socket.shutdownOutput();
        return new String(socket.getInputStream().readAllBytes(), ISO_8859_1);
    }

    @Test
    void anotherProtocol() throws IOException {
        out.write("GET / HTTP/1.1\r\n\r\n".getBytes(ISO_8859_1)); // in one piece: the broker answers the first bytes
        assertThat(answer()).isEqualTo(GREETING);
    }

    @Test
    void wrongPassword() throws IOException {
        out.write(GREETING.getBytes(ISO_8859_1));
        send(0, new AMQP.Connection.StartOk.Builder().response("\0guest\0wrong").build());
        assertThat(answer()).contains("PLAIN AMQPLAIN").doesNotContain("ACCESS_REFUSED");
    }

    @Test
    void aMethodBeforeTheLogin() throws IOException {
        out.write(GREETING.getBytes(ISO_8859_1));
        send(1, new AMQP.Channel.Open.Builder().build());
        assertThat(answer()).contains("CHANNEL_ERROR");
    }

    @Test
    void aLargeFrameBeforeTheLogin() throws IOException {
        out.write(GREETING.getBytes(ISO_8859_1));
        out.write(ByteBufUtil.decodeHexDump("010000" + "00007000"));
        assertThat(answer()).contains("FRAME_ERROR");
    }

    @Test
    void aHugeFrame() throws IOException {
        open();
        out.write(ByteBufUtil.decodeHexDump("010001" + "7fffffff" + "00"));
        assertThat(answer()).contains("FRAME_ERROR");
    }

    @Test
    void aHugeBodyClosesTheChannelOnly() throws IOException {
        open();
        send(1, new AMQP.Channel.Open.Builder().build());
        publish(1, "0200010000000e003c00001000000000000000" + "0000ce");
        send(0, new AMQP.Connection.Close.Builder().replyCode(200).replyText("").build());
        assertThat(answer()).contains("PRECONDITION_FAILED - message size 1152921504606846976 is larger than");
    }

    @Test
    void largeBodiesBegunOnManyChannels() throws IOException {
        open();
        for (int channel = 1; channel <= 100; channel++) {
            send(channel, new AMQP.Channel.Open.Builder().build());
            publish(
                    channel,
                    "02" + String.format(Locale.ROOT, "%04x", channel) + "0000000e003c00000000000000400000" + "0000ce");
        }
        assertThat(answer()).contains("RESOURCE_ERROR");
    }

    @Test
    void aMethodWithinAContent() throws IOException {
        open();
        send(1, new AMQP.Channel.Open.Builder().build());
        send(1, new AMQP.Basic.Publish.Builder().routingKey("others").build());
        send(1, new AMQP.Basic.Qos.Builder().build());
        assertThat(answer()).contains("UNEXPECTED_FRAME");
    }
}
