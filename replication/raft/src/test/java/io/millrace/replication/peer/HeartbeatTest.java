package io.millrace.replication.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.peer.frame.FrameHeader;
import io.millrace.replication.peer.frame.FrameKind;
import io.millrace.replication.peer.frame.PayloadBuffers;
import io.netty.buffer.ByteBuf;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs both ends of a connection on a simulated clock. */
final class HeartbeatTest {
    private static final PeerTimes TIMES = PeerTimes.standard();
    private static final int MINUTE_MILLIS = 60_000;

    private final Side dialer = new Side();
    private final Side acceptor = new Side();
    private int nowMillis;

    private static final class Side {
        final List<String> timeouts = new ArrayList<>();
        final EmbeddedChannel channel = new EmbeddedChannel();
        int wantedMillis = TIMES.ping();
        final Heartbeat heartbeat = new Heartbeat(TIMES, () -> wantedMillis, timeouts::add);
        int frames;
        int clocks;
        boolean isSilent;

        Side() {
            channel.freezeTime();
            channel.pipeline().addLast(heartbeat);
        }

        void sendTo(Side peer) {
            channel.advanceTimeBy(TIMES.ping(), TimeUnit.MILLISECONDS);
            channel.runScheduledPendingTasks();
            for (ByteBuf frame = channel.readOutbound(); frame != null; frame = channel.readOutbound()) {
                long intervalMillis = frame.getLong(32);
                frame.release();
                frames++;
                if (!isSilent) {
                    peer.channel.writeInbound("a frame");
                    peer.heartbeat.received(new FrameHeader(FrameKind.PING, 0, 0, 0, 0, 0, intervalMillis));
                }
            }
        }
    }

    /** As in a broker, the side that has opened the connection offers its clocks once a second. */
    private void run(int millis) {
        for (int end = nowMillis + millis; nowMillis < end; nowMillis += TIMES.ping()) {
            if (nowMillis % 1_000 == 0 && dialer.heartbeat.takeTurnForClocks()) {
                dialer.clocks++;
                dialer.channel.writeOutbound(PayloadBuffers.encoded(FrameHeader.time(1, 1)));
            }
            dialer.sendTo(acceptor);
            acceptor.sendTo(dialer);
        }
    }

    private void idleAmong(int peers) {
        dialer.wantedMillis = TIMES.idlePing(peers);
        acceptor.wantedMillis = TIMES.idlePing(peers);
        run(MINUTE_MILLIS);
        dialer.frames = 0;
        dialer.clocks = 0;
        acceptor.frames = 0;
    }

    private int millisUntilSilenceIsDetected() {
        acceptor.isSilent = true;
        int begin = nowMillis;
        while (dialer.timeouts.isEmpty() && nowMillis - begin < MINUTE_MILLIS) {
            run(TIMES.ping());
        }
        return nowMillis - begin;
    }

    @ParameterizedTest
    @ValueSource(ints = {3, 4, 5, 8, 11, 20})
    void anIdleBrokerSendsAboutAsManyFramesToManyPeersAsToTwo(int peers) {
        idleAmong(2);
        run(MINUTE_MILLIS);
        int toTwo = 2 * (dialer.frames + acceptor.frames);

        idleAmong(peers);
        run(MINUTE_MILLIS);

        assertThat(peers * (dialer.frames + acceptor.frames)).isLessThanOrEqualTo(toTwo * 5 / 4);
        assertThat(dialer.clocks).isGreaterThanOrEqualTo(MINUTE_MILLIS / TIMES.idlePing(peers) / 2);
        assertThat(dialer.timeouts).isEmpty();
        assertThat(acceptor.timeouts).isEmpty();
    }

    @Test
    void theSilenceOfAnIdlePeerIsDetectedWithinSevenSeconds() {
        idleAmong(1_000);

        assertThat(millisUntilSilenceIsDetected()).isLessThanOrEqualTo(7_000 + TIMES.ping());
    }

    @Test
    void aPeerThatHasWorkAgainHasTheShortestTimeoutAtOnce() {
        idleAmong(11);
        acceptor.wantedMillis = TIMES.ping();
        run(TIMES.ping());

        assertThat(millisUntilSilenceIsDetected()).isEqualTo(TIMES.silence() + TIMES.ping());
    }

    @Test
    void aPeerCannotTurnTheTimeoutOff() {
        acceptor.wantedMillis = Integer.MAX_VALUE;
        run(2_000);

        assertThat(millisUntilSilenceIsDetected()).isLessThan(MINUTE_MILLIS);
    }
}
