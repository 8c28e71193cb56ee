package io.millrace.replication.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayDeque;
import java.util.Queue;
import org.junit.jupiter.api.Test;

/** A leader with a backlog sends over a simulated link with a round trip of 100 ms. */
final class AppendWindowTest {
    private static final long ROUND_TRIP_NANOS = 100_000_000;
    private static final int MIB = 1 << 20;

    private record Request(AppendWindow.Sent sent, long replyNanos) {}

    private long memoryBytes = 8 * MIB;
    private final AppendWindow window = new AppendWindow(() -> memoryBytes);
    private final Queue<Request> inFlight = new ArrayDeque<>();
    private long nowNanos;
    private long linkFreeNanos;

    /** Returns the bytes in flight after 50 replies. */
    private int run(long bytesPerSecond) {
        fill(bytesPerSecond);
        for (int i = 0; i < 50; i++) {
            Request oldest = inFlight.remove();
            nowNanos = oldest.replyNanos();
            window.remove(oldest.sent(), nowNanos);
            fill(bytesPerSecond);
        }
        return inFlight.stream().mapToInt(request -> request.sent().bytes()).sum();
    }

    private void fill(long bytesPerSecond) {
        while (!window.isFull()) {
            int bytes = (int) window.roomBytes();
            linkFreeNanos = Math.max(linkFreeNanos, nowNanos) + bytes * 1_000_000_000L / bytesPerSecond;
            inFlight.add(new Request(window.add(bytes, nowNanos), linkFreeNanos + ROUND_TRIP_NANOS));
        }
    }

    @Test
    void aFastLinkGetsAllRequestsAtTheirFullSize() {
        assertThat(run(100 * MIB)).isEqualTo(4 * MIB);
        assertThat(inFlight).hasSize(AppendWindow.MAX_REQUESTS);
    }

    @Test
    void theMemoryLimitsTheWindow() {
        memoryBytes = MIB;

        assertThat(run(100 * MIB)).isEqualTo(MIB);
    }

    @Test
    void aSlowLinkGetsTheSmallestWindowAlsoIfItWasFast() {
        assertThat(run(MIB)).isEqualTo(AppendWindow.MIN_BYTES);
        assertThat(run(100 * MIB)).isGreaterThan(AppendWindow.MIN_BYTES);
        assertThat(run(MIB)).isEqualTo(AppendWindow.MIN_BYTES);
    }

    @Test
    void smallRequestsDoNotOpenTheWindowForABurst() {
        for (int i = 0; i < 10_000; i++) {
            AppendWindow.Sent sent = window.add(1_000, nowNanos);
            nowNanos += ROUND_TRIP_NANOS;
            window.remove(sent, nowNanos);
        }
        fill(MIB);

        assertThat(inFlight).hasSize(1);
    }
}
