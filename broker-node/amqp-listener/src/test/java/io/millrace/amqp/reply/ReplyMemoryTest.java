package io.millrace.amqp.reply;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.amqp.queue.Message;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.queue.worker.Reservation;
import io.millrace.broker.queue.worker.SendWindow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReplyMemoryTest {
    private static final int MIB = 1 << 20;
    private static final Duration STALL_TIME = Duration.ofSeconds(1);

    private final Admission admission = new Admission(32 * MIB, 32 * MIB, STALL_TIME);
    private final Caller requester = Caller.anonymous("requester");
    private final List<String> disconnects = new ArrayList<>();
    private final ReplyMemory memory = new ReplyMemory(
            new SendWindow(admission, requester, disconnects::add), admission, requester, disconnects::add);

    /** Reserves memory for replies until one would be dropped, and returns the actions that release it. */
    private List<Runnable> fill(int bodyBytes) {
        Message reply = new Message("", "address", new byte[2], new byte[bodyBytes]);
        List<Runnable> releases = new ArrayList<>();
        for (Runnable next = memory.tryReserve(reply); next != null; next = memory.tryReserve(reply)) {
            releases.add(next);
        }
        return releases;
    }

    private void passStallTime() {
        for (long tick = 0; tick <= STALL_TIME.dividedBy(Admission.TICK); tick++) {
            admission.tick();
        }
    }

    @Test
    void aRequesterThatDoesNotReadSmallRepliesIsDisconnectedWhenALargeDeliveryWaits() {
        List<Runnable> releases = fill(1_000);
        passStallTime();
        assertThat(disconnects).isEmpty();

        List<Reservation> granted = new ArrayList<>();
        new SendWindow(admission, Caller.anonymous("consumer"), why -> {})
                .reserve(5 * MIB, Runnable::run, granted::add);
        assertThat(granted).isEmpty();
        passStallTime();
        assertThat(disconnects).isNotEmpty();

        releases.forEach(Runnable::run);
        assertThat(granted).hasSize(1);
    }

    @Test
    void burstsAreChargedInFullAndReleasedInFull() {
        for (int bodyBytes : List.of(0, 20_000, 0, 40_000)) {
            List<Runnable> releases = fill(bodyBytes);
            assertThat(admission.usedBytes(Lane.SOCKET))
                    .isBetween((long) releases.size() * bodyBytes, admission.limitBytes(Lane.SOCKET));
            assertThat(releases).hasSizeGreaterThan(bodyBytes == 0 ? 5_000 : 100);

            releases.forEach(Runnable::run);
            assertThat(admission.usedBytes(Lane.SOCKET)).isZero();
        }
    }
}
