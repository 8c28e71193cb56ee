package io.millrace.replication.peer;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.replication.peer.frame.FrameHeader;
import io.millrace.replication.peer.greeting.Hello;
import io.millrace.replication.peer.payload.PayloadId;
import io.millrace.replication.peer.payload.ReceivedPayload;
import io.millrace.testing.FullStage;
import io.millrace.testing.Seeds;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Streams over a network that harms them, and peers that die. */
@FullStage
@Timeout(120)
class PeerFaultsTest {
    private static final long TEN_SECONDS = SECONDS.toNanos(10);

    private final List<AutoCloseable> opened = new ArrayList<>();

    @AfterEach
    void close() throws Exception {
        for (AutoCloseable each : opened) {
            each.close();
        }
    }

    private TestPeer broker(int id) throws IOException {
        return opened(new TestPeer(id));
    }

    private TestPeer brokerAt(int port) throws IOException {
        return opened(new TestPeer(2, 1, PeerLimits.standard(), TestPeer.TIMES, port));
    }

    private <T extends AutoCloseable> T opened(T one) {
        opened.add(one);
        return one;
    }

    private FlakyProxy proxyTo(TestPeer target) throws IOException {
        return opened(new FlakyProxy(target.streams.port()));
    }

    private static void connect(TestPeer from, TestPeer to, int port) {
        from.streams.connectTo(Map.of(to.id, TestPeer.at(port)));
        from.awaitConnected(to.id);
    }

    private static void awaitDelivered(TestPeer to, PayloadId id, byte[] bytes) {
        await().until(() -> to.received.containsKey(id));
        assertThat(to.received.get(id)).isEqualTo(bytes);
    }

    /** Flips a bit at a position of the stream, once. */
    private static FlakyProxy.Harm flip(int connection, long at) {
        return (number, position, bytes, length) -> {
            if (number == connection && at >= position && at < position + length) {
                bytes[(int) (at - position)] ^= 0x10;
            }
            return true;
        };
    }

    // ---- damage

    @Test
    void dropsAPayloadDamagedOnTheWayAndGoesOn() throws Exception {
        TestPeer a = broker(1);
        TestPeer b = broker(2);
        FlakyProxy proxy = proxyTo(b);
        // The position is inside the first payload even if minutes of pings precede it.
        proxy.harm(flip(1, Hello.BYTES + FrameHeader.BYTES + 90_000));
        connect(a, b, proxy.port());
        PayloadId damaged = a.add(1, 1, 100_000, 5);
        PayloadId whole = a.add(1, 2, 1_000, 5);

        a.push(2, damaged);
        a.push(2, whole);

        awaitDelivered(b, whole, a.bytes(whole));
        assertThat(b.received).doesNotContainKey(damaged);
        assertThat(b.stats(1).corrupt()).isEqualTo(1);
        assertThat(b.streams.heldBytes()).isZero();
        assertThat(a.events).containsExactly("connected 2");
    }

    @Test
    void failsAPullWhoseAnswerIsDamagedAtOnce() throws Exception {
        TestPeer a = broker(1);
        TestPeer b = broker(2);
        FlakyProxy proxy = proxyTo(a);
        AtomicBoolean harmed = new AtomicBoolean();
        proxy.harm((number, position, bytes, length) -> {
            if (number == -1 && length > 2_000 && harmed.compareAndSet(false, true)) {
                bytes[length / 2] ^= 1;
            }
            return true;
        });
        connect(b, a, proxy.port());
        PayloadId id = a.add(1, 1, 3_000, 5);

        assertThatThrownBy(() -> b.streams.pull(1, id, 0, SECONDS.toNanos(100)).get(20, SECONDS))
                .isInstanceOf(ExecutionException.class)
                .hasCauseInstanceOf(IOException.class);

        assertThat(b.stats(1).corrupt()).isEqualTo(1);
        ReceivedPayload again = b.streams.pull(1, id, 0, TEN_SECONDS).get(20, SECONDS);
        assertThat(TestPeer.take(again)).isEqualTo(a.bytes(id));
    }

    @Test
    void endsAStreamWhoseFramesAreDamagedAndConnectsAgain() throws Exception {
        TestPeer a = broker(1);
        TestPeer b = broker(2);
        FlakyProxy proxy = proxyTo(b);
        proxy.harm(flip(1, Hello.BYTES + 7));
        connect(a, b, proxy.port());
        PayloadId damaged = a.add(1, 1, 1_000, 5);
        PayloadId later = a.add(1, 2, 1_000, 5);

        a.push(2, damaged);

        await().until(() -> a.events.size() >= 3);
        a.awaitConnected(b.id);
        assertThat(a.events).containsExactly("connected 2", "disconnected 2", "connected 2");
        a.push(2, later);
        awaitDelivered(b, later, a.bytes(later));
        // On a busy machine the frame that was hit may have been a heartbeat before it.
        assertThat(b.received).allSatisfy((id, bytes) -> assertThat(bytes).isEqualTo(a.bytes(id)));
        assertThat(b.streams.heldBytes()).isZero();
    }

    // ---- breaks, and what follows from them

    @Test
    void takesAMereResetForABreakOnly() throws Exception {
        TestPeer a = broker(1);
        TestPeer b = broker(2);
        FlakyProxy proxy = proxyTo(b);
        connect(a, b, proxy.port());

        for (int time = 1; time <= 3; time++) {
            proxy.resetAll();
            int events = 2 * time + 1;
            await().until(() ->
                    a.events.size() >= events && a.streams.connected().contains(2));
        }

        assertThat(a.events)
                .containsExactly(
                        "connected 2",
                        "disconnected 2",
                        "connected 2",
                        "disconnected 2",
                        "connected 2",
                        "disconnected 2",
                        "connected 2");
        PayloadId id = a.add(1, 1, 1_000, 5);
        a.push(2, id);
        awaitDelivered(b, id, a.bytes(id));
        assertThat(a.stats(2).connects()).isEqualTo(4);
    }

    @Test
    void tellsOnceThatNobodyListensAnyMore() throws Exception {
        TestPeer a = broker(1);
        int port = TestPeer.steadyPort();
        TestPeer b = brokerAt(port);
        connect(a, b, port);

        b.close();
        await().until(() -> a.events.contains("refused 2"));
        TestPeer again = brokerAt(port);
        a.awaitConnected(again.id);
        again.close();
        await().until(() -> a.events.size() >= 6);
        TestPeer third = brokerAt(port);
        a.awaitConnected(third.id);

        // In between there were many tries, each refused.
        assertThat(a.events)
                .containsExactly(
                        "connected 2",
                        "disconnected 2",
                        "refused 2",
                        "connected 2",
                        "disconnected 2",
                        "refused 2",
                        "connected 2");
    }

    @Test
    void doesNotTakeAPeerThatNeverWasThereForDead() throws Exception {
        TestPeer a = broker(1);
        int port = TestPeer.steadyPort();

        a.streams.connectTo(Map.of(2, TestPeer.at(port)));
        assertThat(a.status(2).up()).isFalse();
        await().during(Duration.ofMillis(300)).until(() -> a.events.isEmpty());
        TestPeer late = brokerAt(port);
        a.awaitConnected(late.id);

        assertThat(a.events).containsExactly("connected 2");
    }

    @Test
    void endsASilentStreamItselfAndThenConcludesNothing() throws Exception {
        TestPeer a = broker(1);
        TestPeer b = broker(2);
        FlakyProxy proxy = proxyTo(b);
        int port = proxy.port();
        connect(a, b, port);

        proxy.stall(true);
        await().until(() -> a.events.contains("disconnected 2"));
        proxy.close();
        // Refused many times now, until the peer is there again.
        await().during(Duration.ofMillis(500)).until(() -> a.events.size() == 2);
        TestPeer again = brokerAt(port);
        a.awaitConnected(again.id);

        assertThat(a.events).containsExactly("connected 2", "disconnected 2", "connected 2");
    }

    @Test
    @FullStage
    void staysUpWhenNobodyHasAnythingToSay() throws Exception {
        TestPeer a = broker(1);
        TestPeer b = broker(2);
        connect(a, b, b.streams.port());

        await().during(Duration.ofMillis(2L * TestPeer.TIMES.silence()))
                .atMost(Duration.ofSeconds(20))
                .until(() -> a.events.equals(List.of("connected 2")));
    }

    @Test
    void leavesAPeerThatIsNoLongerWanted() throws Exception {
        TestPeer a = broker(1);
        TestPeer b = broker(2);
        TestPeer c = broker(3);
        a.connectTo(b, c);
        a.awaitConnected(b.id);
        a.awaitConnected(c.id);

        a.connectTo(c);
        await().until(() -> a.events.contains("disconnected 2"));
        b.close();
        a.connectTo(c);

        assertThat(a.streams.connected()).containsExactly(3);
        assertThat(a.streams.peers()).containsOnlyKeys(3);
        assertThat(a.events).containsExactlyInAnyOrder("connected 2", "connected 3", "disconnected 2");
        assertThat(a.stats(3).connects()).isEqualTo(1);
    }

    // ---- too much

    @Test
    void boundsWhatASlowListenerHoldsAndWhatWaitsForIt() throws Exception {
        int mib = 1 << 20;
        long budget = 4L * mib;
        PeerLimits small = new PeerLimits(2, mib, budget, budget, 16, 64L * mib, 8, 2, mib, 16);
        TestPeer a = opened(new TestPeer(1, 1, small, TestPeer.TIMES, 0));
        TestPeer b = opened(new TestPeer(2, 1, small, TestPeer.TIMES, 0));
        connect(a, b, b.streams.port());
        connect(b, a, a.streams.port());
        b.hold.set(true);
        int length = 300_000;
        PayloadId asked = a.add(2, 1, length, 5);

        // Fills the budget, the sockets and the queue; the rest is not taken.
        long index = 0;
        while (a.stats(2).droppedFull() == 0) {
            a.push(2, a.add(1, ++index, length, 5));
        }

        await().until(() -> b.held.size() == budget / length);
        assertThat(b.streams.heldBytes()).isLessThanOrEqualTo(budget);
        // Longer than the silence that ends a stream: one that does not read is not dead, and what is missing can be
        // pulled.
        await().during(Duration.ofMillis(2L * TestPeer.TIMES.silence()))
                .atMost(Duration.ofSeconds(20))
                .until(() -> b.streams.heldBytes() <= budget && a.events.equals(List.of("connected 2")));
        ReceivedPayload pulled = b.streams.pull(1, asked, 0, TEN_SECONDS).get(20, SECONDS);
        assertThat(TestPeer.take(pulled)).isEqualTo(a.bytes(asked));

        b.releaseHeld();
        long accepted = index - a.stats(2).droppedFull();
        await().until(() -> b.received.size() == accepted);
        await().until(() -> b.streams.heldBytes() == 0);
        b.received.forEach((id, bytes) -> assertThat(bytes).isEqualTo(a.bytes(id)));
        assertThat(a.stats(2).sentFrames()).isEqualTo(accepted);
    }

    // ---- all at once

    @Seeds(6)
    @FullStage
    void whatAFlakyNetworkLosesIsPulled(long seed) throws Exception {
        TestPeer a = broker(1);
        TestPeer b = broker(2);
        FlakyProxy pushes = proxyTo(b);
        FlakyProxy pulls = proxyTo(a);
        SplittableRandom random = new SplittableRandom(seed);
        pushes.harm(harm(random.split()));
        pulls.harm(harm(random.split()));
        a.streams.connectTo(Map.of(2, TestPeer.at(pushes.port())));
        b.streams.connectTo(Map.of(1, TestPeer.at(pulls.port())));

        for (int index = 1; index <= 300; index++) {
            PayloadId id = a.add(1 + index % 3, index, random.nextInt(1, 1 << random.nextInt(1, 18)), seed);
            if (!a.streams.connected().contains(2)) {
                a.awaitConnected(b.id);
            }
            a.push(2, id);
        }
        for (PayloadId id : a.payloads.keySet()) {
            await().pollDelay(Duration.ZERO)
                    .atMost(Duration.ofSeconds(60))
                    .until(() -> b.received.containsKey(id) || pull(b, id));
        }

        assertThat(b.received).hasSameSizeAs(a.payloads);
        b.received.forEach((id, bytes) -> assertThat(bytes).isEqualTo(a.bytes(id)));
        assertThat(a.events).doesNotContain("refused 2");
        assertThat(b.events).doesNotContain("refused 1");
        a.close();
        await().until(() -> b.streams.heldBytes() == 0);
    }

    private static boolean pull(TestPeer broker, PayloadId id) throws InterruptedException {
        try {
            ReceivedPayload payload =
                    broker.streams.pull(1, id, 0, SECONDS.toNanos(1)).get();
            if (payload == null) {
                return false;
            }
            broker.received.put(id, TestPeer.take(payload));
            return true;
        } catch (ExecutionException e) {
            return false;
        }
    }

    /** Flips bits, resets and dawdles; less and less, so that the end comes. */
    private static FlakyProxy.Harm harm(SplittableRandom random) {
        return (number, position, bytes, length) -> {
            int draw;
            int at;
            synchronized (random) {
                draw = random.nextInt(60 + 10 * Math.abs(number));
                at = random.nextInt(length);
            }
            if (draw < 3) {
                bytes[at] = (byte) (bytes[at] ^ 1 << draw);
            }
            return draw != 4;
        };
    }
}
