package io.millrace.broker.queue.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Lane;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class SendWindowTest {
    private static final int MIB = 1 << 20;

    private final Admission admission = new Admission(32 * MIB, 32 * MIB, Duration.ofSeconds(1));
    private final List<String> disconnected = new ArrayList<>();
    private final List<Reservation> granted = new ArrayList<>();

    private SendWindow window(String name) {
        return new SendWindow(admission, Caller.anonymous(name), why -> disconnected.add(name));
    }

    private static Reservation take(SendWindow window, int bytes) {
        return Objects.requireNonNull(window.tryReserve(bytes));
    }

    private static List<Reservation> fill(SendWindow window, int bytes) {
        List<Reservation> all = new ArrayList<>();
        for (Reservation next = window.tryReserve(bytes); next != null; next = window.tryReserve(bytes)) {
            all.add(next);
        }
        return all;
    }

    @Test
    void smallMessagesPassWhileOtherClientsHoldTheWholeLane() {
        for (int i = 0; i < 200; i++) {
            fill(window("stalled-" + i), i % 2 == 0 ? 8 * MIB : 50_000);
        }
        assertThat(admission.usedBytes(Lane.SOCKET)).isBetween(8L * MIB, 16L * MIB);

        SendWindow window = window("reads");
        List<Reservation> first = fill(window, 1_024);
        assertThat(first).hasSizeGreaterThanOrEqualTo(32);
        window.reserve(1_024, Runnable::run, granted::add);
        assertThat(granted).isEmpty();
        first.get(0).close();
        assertThat(granted).hasSize(1);
    }

    @Test
    void aClientHasOneLargeMessageAtATime() {
        SendWindow window = window("one");
        Reservation first = take(window, 3 * MIB);
        assertThat(window.tryReserve(3 * MIB)).isNull();
        window.reserve(3 * MIB, Runnable::run, granted::add);
        assertThat(window.tryReserve(100)).isNotNull();
        assertThat(granted).isEmpty();

        first.close();
        first.close();
        assertThat(granted).hasSize(1);
        assertThat(admission.usedBytes(Lane.SOCKET)).isEqualTo(3 * MIB);
    }

    @Test
    void aClientThatKeepsOthersWaitingIsDisconnected() {
        SendWindow stalled = window("stalled");
        take(stalled, 15 * MIB).awaitClient();
        window("waits").reserve(15 * MIB, Runnable::run, granted::add);
        for (int i = 0; i <= 10; i++) {
            admission.tick();
        }
        assertThat(disconnected).containsExactly("stalled");
        stalled.close();
        assertThat(granted).hasSize(1);
    }

    @Test
    void closingReleasesAllMemoryAndCancelsAllWaits() {
        SendWindow window = window("closes");
        List<Reservation> all = fill(window, 1_000);
        assertThat(admission.usedBytes(Lane.SOCKET)).isEqualTo(SendWindow.MAX_BYTES);
        Reservation other = take(window("other"), 15 * MIB);
        window("cancels").reserve(15 * MIB, Runnable::run, granted::add).close();
        window.reserve(MIB, Runnable::run, granted::add);

        window.close();
        all.forEach(Reservation::close);
        other.close();
        assertThat(granted).isEmpty();
        assertThat(admission.usedBytes(Lane.SOCKET)).isZero();
        assertThat(admission.waiting(Lane.SOCKET)).isZero();
    }
}
