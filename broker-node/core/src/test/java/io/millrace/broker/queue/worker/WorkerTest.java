package io.millrace.broker.queue.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.error.Fault;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class WorkerTest {
    private int drained;

    private final Worker worker = new Worker(new UUID(1, 1), new WorkerListener() {
        @Override
        public void deliver(long asOfPing, List<Delivery> deliveries) {}

        @Override
        public void drained() {
            drained++;
        }

        @Override
        public void moved() {}

        @Override
        public void end(Fault why) {}
    });

    @Test
    void whatIsNotDeliveredGivesBackTheCreditThatIsNotVoidSince() {
        worker.credit(1, 100);
        int before = worker.period();
        worker.take(10);
        worker.drain();
        worker.credit(1, 100);
        int after = worker.period();
        worker.take(10);
        assertThat(worker.wanted()).isZero();

        worker.giveBack(10, after);
        assertThat(worker.wanted()).as("new credit").isEqualTo(1);
        assertThat(drained).isZero();
        worker.giveBack(10, before);
        assertThat(worker.wanted()).as("void credit").isEqualTo(1);
        assertThat(drained).isEqualTo(1);
    }
}
