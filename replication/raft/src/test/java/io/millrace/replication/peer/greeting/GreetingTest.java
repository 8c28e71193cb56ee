package io.millrace.replication.peer.greeting;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.replication.peer.PeerLimits;
import io.millrace.replication.peer.TestPeer;
import io.millrace.replication.peer.frame.FrameHeader;
import io.millrace.replication.peer.frame.FrameKind;
import io.millrace.replication.peer.payload.PayloadId;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Who is let in, and what becomes of strangers. */
@Timeout(60)
class GreetingTest {
    private static final Hello GOOD = new Hello(TestPeer.CLUSTER, 2, 1, 1);

    private final List<AutoCloseable> opened = new ArrayList<>();
    private TestPeer broker;

    @BeforeEach
    void open() throws IOException {
        broker = new TestPeer(1);
        opened.add(broker);
    }

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    private TestPeer other(int id, int incarnation) throws IOException {
        TestPeer other = new TestPeer(id, incarnation, PeerLimits.standard(), TestPeer.TIMES, 0);
        opened.add(other);
        return other;
    }

    private static byte[] bytes(Consumer<ByteBuf> writer) {
        ByteBuf buffer = Unpooled.buffer();
        writer.accept(buffer);
        return ByteBufUtil.getBytes(buffer);
    }

    /** What the broker says to these bytes before it ends the connection. */
    private byte[] said(byte[]... pieces) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.streams.port())) {
            socket.setSoTimeout(20_000);
            try {
                // A single write leaves the broker no time for a ping between the pieces.
                socket.getOutputStream().write(ByteBufUtil.getBytes(Unpooled.wrappedBuffer(pieces)));
            } catch (SocketException e) {
                // closed before it had all
            }
            return readAll(socket.getInputStream());
        }
    }

    private static byte[] readAll(InputStream in) throws IOException {
        ByteBuf all = Unpooled.buffer();
        try {
            for (int next = in.read(); next >= 0; next = in.read()) {
                all.writeByte(next);
            }
        } catch (SocketException e) {
            // reset: closed with bytes of ours unread
        }
        return ByteBufUtil.getBytes(all);
    }

    private HelloRefusal refusal(Hello hello) throws IOException {
        byte[] answer = said(bytes(hello::write));
        assertThat(answer).hasSize(HelloAnswer.BYTES);
        HelloAnswer read = HelloAnswer.read(Unpooled.wrappedBuffer(answer));
        return requireNonNull(read.refusal());
    }

    private void assertServes() throws IOException {
        TestPeer friend = other(9, 1);
        friend.connectTo(broker);
        await().until(() -> friend.streams.connected().contains(1));
    }

    // ---- over a bare socket

    @Test
    void refusesWithACause() throws Exception {
        assertThat(refusal(new Hello(new UUID(9, 9), 2, 1, 1))).isEqualTo(HelloRefusal.WRONG_CLUSTER);
        assertThat(refusal(new Hello(TestPeer.CLUSTER, 2, 1, 7))).isEqualTo(HelloRefusal.WRONG_BROKER);
        assertThat(refusal(new Hello(TestPeer.CLUSTER, 1, 1, 1))).isEqualTo(HelloRefusal.SELF);
        broker.streams.connectTo(Map.of(2, new PeerAddress(TestPeer.HOST, 1, 77)));
        assertThat(refusal(GOOD)).isEqualTo(HelloRefusal.WRONG_INCARNATION);
        assertThat(broker.streams.refusals())
                .containsOnly(
                        Map.entry(HelloRefusal.WRONG_CLUSTER, 1L),
                        Map.entry(HelloRefusal.WRONG_BROKER, 1L),
                        Map.entry(HelloRefusal.SELF, 1L),
                        Map.entry(HelloRefusal.WRONG_INCARNATION, 1L));
        assertServes();
    }

    @Test
    void refusesAnotherVersionByItsFirstBytes() throws Exception {
        byte[] hello = bytes(GOOD::write);
        hello[11] = 2;
        byte[] prefix = new byte[12];
        System.arraycopy(hello, 0, prefix, 0, 12);

        HelloAnswer answer = HelloAnswer.read(Unpooled.wrappedBuffer(said(prefix)));

        assertThat(answer.refusal()).isEqualTo(HelloRefusal.UNSUPPORTED_VERSION);
        assertServes();
    }

    @Test
    void refusesWhatIsNoGreeting() throws Exception {
        said("GET / HTTP/1.1\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        byte[] damaged = bytes(GOOD::write);
        damaged[20] ^= 1;
        said(damaged);
        said(bytes(FrameHeader.ping(0)::write));
        said(new byte[1 << 20]);

        await().until(() -> Map.of(HelloRefusal.NOT_A_PEER, 4L).equals(broker.streams.refusals()));
        assertServes();
    }

    @Test
    void endsAConnectionThatSaysNothing() throws Exception {
        assertThat(said()).isEmpty();
        assertThat(said(new byte[] {0x4d, 0x4c, 0x52})).isEmpty();
        assertServes();
    }

    @Test
    void silentConnectionsKeepNoBrokerOut() throws Exception {
        List<Socket> strangers = new ArrayList<>();
        try {
            for (int i = 0; i < 200; i++) {
                strangers.add(new Socket(InetAddress.getLoopbackAddress(), broker.streams.port()));
            }
            assertServes();
            // The oldest made room before the deadline of the handshake.
            assertThat(readAll(strangers.get(0).getInputStream())).isEmpty();
        } finally {
            for (Socket stranger : strangers) {
                stranger.close();
            }
        }
    }

    @Test
    void endsAStreamOfImpossibleFrames() throws Exception {
        byte[] hello = bytes(GOOD::write);
        PayloadId id = new PayloadId(1, 1, 1);
        int taken = HelloAnswer.BYTES;

        assertThat(said(hello, bytes(FrameHeader.push(id, Integer.MAX_VALUE, 0)::write)))
                .hasSize(taken);
        assertThat(said(hello, bytes(FrameHeader.push(id, -1, 0)::write))).hasSize(taken);
        assertThat(said(hello, bytes(new FrameHeader(FrameKind.PULL, 5, 1, 1, 0, 1, 1)::write)))
                .hasSize(taken);
        assertThat(said(hello, bytes(FrameHeader.pull(1, id, 0).pulled(5, 0)::write)))
                .hasSize(taken);
        byte[] unknown = bytes(FrameHeader.ping(0)::write);
        unknown[0] = 99;
        assertThat(said(hello, unknown)).hasSize(taken);
        assertThat(said(hello, new byte[1 << 20])).hasSize(taken);
        await().until(() -> broker.streams.heldBytes() == 0);
        assertServes();
    }

    /** A payload that was begun and not finished is given back. */
    @Test
    void givesUpAPayloadThatStopsInTheMiddle() throws Exception {
        byte[] answer = said(
                bytes(GOOD::write),
                bytes(FrameHeader.push(new PayloadId(1, 1, 1), 1 << 20, 0)::write),
                new byte[5_000]);

        assertThat(answer.length).isGreaterThan(HelloAnswer.BYTES); // pinged until the silence was too long
        await().until(() -> broker.streams.heldBytes() == 0);
        assertThat(broker.received).isEmpty();
        assertServes();
    }

    // ---- between brokers

    @Test
    void showsWhyAPeerIsNotReached() throws Exception {
        TestPeer other = other(2, 5);
        int port = other.streams.port();

        broker.streams.connectTo(Map.of(3, TestPeer.at(port)));
        await().until(() -> refusalOf(3) == HelloRefusal.WRONG_BROKER);
        broker.streams.connectTo(Map.of(2, new PeerAddress(TestPeer.HOST, port, 4)));
        await().until(() -> refusalOf(2) == HelloRefusal.WRONG_INCARNATION);
        broker.streams.connectTo(Map.of(2, new PeerAddress(TestPeer.HOST, port, 5)));
        broker.awaitConnected(2);

        // The greeting of a link that was replaced may come late, and end the stream once.
        await().until(() -> refusalOf(2) == null && broker.streams.connected().contains(2));
        assertThat(broker.events).startsWith("connected 2").doesNotContain("refused 2");
    }

    private @Nullable HelloRefusal refusalOf(int peer) {
        return broker.status(peer).refusal();
    }

    @Test
    void endsTheStreamOfADiskThatIsNoLongerThePeers() throws Exception {
        TestPeer old = other(2, 5);
        old.connectTo(broker);
        await().until(() -> old.streams.connected().contains(1));

        broker.streams.connectTo(Map.of(2, new PeerAddress(TestPeer.HOST, old.streams.port(), 6)));

        await().until(() -> old.status(1).refusal() == HelloRefusal.WRONG_INCARNATION);
        assertThat(old.streams.connected()).isEmpty();
        assertThat(old.events).doesNotContain("refused 1");
    }

    @Test
    void endsTheStreamOfARemovedBroker() throws Exception {
        TestPeer removed = other(2, 5);
        removed.connectTo(broker);
        await().until(() -> removed.streams.connected().contains(1));

        broker.streams.refuse(Set.of(2));

        await().until(() -> removed.status(1).refusal() == HelloRefusal.WRONG_INCARNATION);
        assertThat(removed.streams.connected()).isEmpty();
        assertServes();
    }

    @Test
    void doesNotTalkToItself() {
        assertThatThrownBy(() -> broker.connectTo(broker)).isInstanceOf(IllegalArgumentException.class);
    }
}
