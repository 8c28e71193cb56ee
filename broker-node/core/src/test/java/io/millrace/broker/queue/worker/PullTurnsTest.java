package io.millrace.broker.queue.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.error.Fault;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class PullTurnsTest {
    private final Workers workers = new Workers();
    private final PullTurns turns = new PullTurns(workers);
    private final List<Integer> invited = new ArrayList<>();

    /** Adds a consumer whose pull of ten messages has found none. */
    private Worker puller(int priority) {
        int number = workers.size();
        Worker worker = new Worker(new UUID(0, number), new WorkerListener() {
            @Override
            public void available() {
                invited.add(number);
            }

            @Override
            public void deliver(long asOfPing, List<Delivery> deliveries) {}

            @Override
            public void drained() {}

            @Override
            public void moved() {}

            @Override
            public void end(Fault why) {}
        });
        worker.begin(WorkerOptions.consumer(priority, false), 0);
        workers.add(worker);
        worker.pull(10, 1, 0).accept(10);
        worker.endPull(0);
        return worker;
    }

    @Test
    void oneConsumerIsInvitedForEachMessageAndABurstIsShared() {
        Worker served = puller(0);
        puller(0);
        puller(0);
        workers.hadTurn(served);
        assertThat(turns.invite(1, 0)).isTrue();
        assertThat(turns.invite(1, 1)).isTrue();
        assertThat(invited).containsExactly(1);

        assertThat(turns.invite(18, 2)).isFalse();
        assertThat(invited).containsExactly(1, 2, 0);
        assertThat(turns.share(served, 18)).isEqualTo(6);
    }

    @Test
    void aLowerPriorityIsInvitedForWhatAHigherOneLeaves() {
        puller(0);
        puller(5);
        turns.invite(10, 0);
        assertThat(invited).containsExactly(1);
        turns.invite(11, 0);
        assertThat(invited).containsExactly(1, 0);
    }

    @Test
    void theInvitationsDoubleWhileConsumersAreFull() {
        IntStream.range(0, 20).forEach(any -> puller(0));
        for (int round = 0; round < 4; round++) {
            turns.invite(1, round * PullTurns.PATIENCE_NANOS);
        }
        assertThat(invited).hasSize(1 + 2 + 4 + 8);
    }
}
