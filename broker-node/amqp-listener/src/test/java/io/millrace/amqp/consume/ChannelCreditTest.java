package io.millrace.amqp.consume;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.ToIntFunction;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

final class ChannelCreditTest {
    private boolean isPaused;
    private ChannelCredit credit = new ChannelCredit(() -> isPaused);
    private final List<Queue> queues = new ArrayList<>();

    /** A consumer with a queue of its own. */
    private final class Queue implements ChannelCredit.Source {
        final ChannelCredit.Account account;
        final int prefetch;
        int ready;
        int granted;
        int unacked;
        int unstored;
        int delivered;
        boolean isVoidDue;
        boolean isNoticeDue;
        boolean isClosed;

        Queue(boolean isAcked, int prefetch, int ready) {
            this.prefetch = prefetch;
            this.ready = ready;
            this.account = credit.open(this, isAcked, prefetch, 1_000);
            queues.add(this);
            account.connected();
        }

        @Override
        public void credit(Credit more) {
            assertThat(isVoidDue).as("credit during a pull or drain").isFalse();
            granted += more.messages();
        }

        @Override
        public void pull(Credit most) {
            assertThat(granted).isZero();
            credit(most);
            isVoidDue = true;
            isNoticeDue = true;
        }

        @Override
        public void drain() {
            granted = 0;
            isVoidDue = true;
        }

        /** Does all that the leader and the socket have to do. */
        void serve() {
            int stored = unstored;
            unstored = 0;
            account.acksStored(stored);
            while (granted > 0 && ready > 0) {
                granted--;
                ready--;
                unacked++;
                delivered++;
                account.delivered(1);
                account.written(1);
            }
            if (isVoidDue) {
                isVoidDue = false;
                granted = 0;
                account.voided();
            } else if (isNoticeDue && ready > 0) {
                isNoticeDue = false;
                account.available();
            }
        }

        void ack() {
            if (unacked > 0) {
                unacked--;
                unstored++;
                granted += account.acked(1).messages();
            }
        }

        void reconnect() {
            granted = 0;
            isVoidDue = false;
            isNoticeDue = false;
            account.disconnected();
            account.connected();
        }

        void close() {
            isClosed = true;
            account.close();
            drain();
        }
    }

    private void serveAll() {
        for (int round = 0; round < 30; round++) {
            queues.forEach(Queue::serve);
        }
    }

    private int sum(ToIntFunction<Queue> figure) {
        return queues.stream().mapToInt(figure).sum();
    }

    @Test
    void fullQueuesTakeTurnsAndAnEmptyOneKeepsNoCredit() {
        credit.channelPrefetch(1);
        List.of(0, 100, 100, 100).forEach(ready -> new Queue(true, 0, ready));
        for (int i = 0; i < 30; i++) {
            serveAll();
            queues.forEach(Queue::ack);
        }
        assertThat(queues).extracting(queue -> queue.delivered).containsExactly(0, 10, 10, 10);
    }

    @Test
    void aConsumerWithoutAcksWaitsForAFullPrefetchButDoesNotFillIt() {
        credit.channelPrefetch(1);
        Queue acked = new Queue(true, 0, 2);
        serveAll();
        Queue noAck = new Queue(false, 0, 5);
        serveAll();
        assertThat(noAck.delivered).isZero();
        acked.ack();
        serveAll();
        assertThat(queues).extracting(queue -> queue.delivered).containsExactly(2, 5);
    }

    @Test
    void creditReturnsOnlyForWhatTheSocketHasTaken() {
        Queue queue = new Queue(true, 2, 0);
        queue.account.delivered(ChannelCredit.MAX_IN_FLIGHT_BYTES);
        assertThat(queue.account.acked(1)).isEqualTo(new Credit(1, 0));
    }

    @Test
    void thePrefetchIsNeverExceededAndNoRoomStaysUnused() {
        for (long seed = 0; seed < 300; seed++) {
            RandomGenerator random = new SplittableRandom(seed);
            int limit = random.nextInt(1, 6);
            queues.clear();
            credit = new ChannelCredit(() -> isPaused);
            credit.channelPrefetch(limit);
            new Queue(true, random.nextInt(1, 5), 3);
            for (int step = 0; step < 100; step++) {
                act(random, queues.get(random.nextInt(queues.size())));
                assertThat(sum(queue -> queue.unacked + queue.unstored))
                        .as("seed %d", seed)
                        .isLessThanOrEqualTo(limit);
                assertThat(queues).as("seed %d", seed).allMatch(queue -> queue.unacked <= queue.prefetch);
            }
            pause(false);
            serveAll();
            if (sum(queue -> queue.unacked) < limit) {
                assertThat(queues)
                        .as("seed %d", seed)
                        .allMatch(queue -> queue.isClosed || queue.ready == 0 || queue.unacked == queue.prefetch);
            }
        }
    }

    private void act(RandomGenerator random, Queue queue) {
        switch (random.nextInt(30)) {
            case 0 -> new Queue(true, random.nextInt(1, 5), random.nextInt(3));
            case 1 -> queue.close();
            case 2 -> queue.reconnect();
            case 3 -> pause(!isPaused);
            case 4, 5, 6, 7 -> queue.ready += 2;
            case 8, 9, 10, 11, 12, 13, 14, 15, 16 -> queue.ack();
            default -> queue.serve();
        }
    }

    private void pause(boolean isWanted) {
        boolean resumes = isPaused && !isWanted;
        isPaused = isWanted;
        if (resumes) {
            credit.resume();
        }
    }
}
