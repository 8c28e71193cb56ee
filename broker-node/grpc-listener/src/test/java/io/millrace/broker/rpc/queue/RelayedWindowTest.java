package io.millrace.broker.rpc.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.queue.worker.RelayMemory;
import io.millrace.broker.queue.worker.Reservation;
import io.millrace.broker.queue.worker.SendWindow;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Two brokers, each with memory for one large message, agree on the deliveries that they relay. */
class RelayedWindowTest {
    private static final int LARGE = 8 << 20;

    private final Admission first = new Admission(LARGE, LARGE, Duration.ofSeconds(30));
    private final Admission second = new Admission(LARGE, LARGE, Duration.ofSeconds(30));
    private final Deque<Runnable> network = new ArrayDeque<>();

    /** The stream of one worker. */
    private final class Link {
        private final RelayedWindow leader;
        private final RelayMemory relay;
        private final List<Reservation> granted = new ArrayList<>();

        Link(Admission leads, Admission relays) {
            relay = new RelayMemory(window(relays, Lane.SOCKET), id -> network.add(() -> answer(id)));
            leader = new RelayedWindow(
                    window(leads, Lane.SOCKET),
                    window(leads, Lane.READ),
                    reserve -> network.add(() -> relay.request(reserve.getId(), reserve.getBytes())));
        }

        private void answer(long id) {
            leader.reserved(id);
        }

        Reservation request() {
            return leader.reserve(LARGE, Runnable::run, granted::add);
        }
    }

    private static SendWindow window(Admission admission, Lane lane) {
        return new SendWindow(admission, lane, Caller.BROKER, why -> {});
    }

    private void transmit() {
        while (!network.isEmpty()) {
            network.remove().run();
        }
    }

    @Test
    void aLargeMessageWaitsUntilTheRelayingBrokerHasSentTheOneBefore() {
        Link stalled = new Link(first, second);
        Link next = new Link(first, second);
        assertThat(stalled.leader.tryReserve(LARGE)).isNull();
        stalled.request();
        next.request();
        transmit();
        Reservation inSocket = stalled.relay.arrived(LARGE);
        stalled.granted.get(0).close();
        transmit();
        assertThat(next.granted).isEmpty();
        assertThat(next.leader.tryReserve(100)).isNotNull();

        inSocket.close();
        transmit();
        assertThat(next.granted).hasSize(1);
    }

    @Test
    void brokersThatRelayForEachOtherDoNotDeadlock() {
        List<Link> both = List.of(new Link(first, second), new Link(second, first));
        both.forEach(Link::request);
        transmit();
        assertThat(both).allMatch(link -> link.granted.size() == 1);
    }

    @Test
    void memoryThatIsNotUsedIsReleasedAtBothBrokers() {
        Link link = new Link(first, second);
        link.request().close();
        Reservation unused = link.request();
        transmit();
        unused.close();
        transmit();
        assertThat(first.usedBytes(Lane.READ) + second.usedBytes(Lane.SOCKET)).isZero();

        link.request();
        link.request();
        transmit();
        link.relay.close();
        assertThat(second.usedBytes(Lane.SOCKET)).isZero();
    }
}
