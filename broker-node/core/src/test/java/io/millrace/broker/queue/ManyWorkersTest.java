package io.millrace.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.queue.QueueRig.Hands;
import io.millrace.record.Compression;
import java.lang.ref.WeakReference;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A queue with enough workers that their calls share turns. */
@Timeout(120)
final class ManyWorkersTest {
    private static final int WORKERS = 200;

    private QueueRig rig;
    private List<Hands> workers;

    @BeforeEach
    void open(@TempDir Path directory) {
        rig = new QueueRig(directory, 1, QueueEntry.Settings.DEFAULT);
        workers = Stream.generate(rig::worker).limit(WORKERS).toList();
    }

    @AfterEach
    void close() {
        rig.close();
    }

    @Test
    void theCreditOfEachWorkerIsUsed() throws InterruptedException {
        rig.append(0, WORKERS, 10, Compression.NONE);
        workers.forEach(worker -> worker.credit(1));
        List<Long> offsets = new ArrayList<>();
        for (Hands worker : workers) {
            offsets.add(worker.next().record().offset());
        }
        assertThat(offsets)
                .containsExactlyInAnyOrderElementsOf(
                        LongStream.range(0, WORKERS).boxed().toList());
    }

    @Test
    void aWorkerThatLeavesKeepsItsLeaseForTheGracePeriodOnly() throws InterruptedException {
        rig.append(0, 1, 10, Compression.NONE);
        assertThat(workers.get(0).credit(1).next().attempt()).isEqualTo(1);
        workers.get(0).leave();
        assertThat(rig.explain().get(0).leased()).isEqualTo(1);
        assertThat(workers.get(1).credit(1).next().attempt()).isEqualTo(2);
    }

    @Test
    void aWorkerWithoutLeasesHasNoGracePeriod() {
        WeakReference<Hands> gone = comeAndGo();
        // The queue has handled the departure, and the turn after it.
        rig.hearWhatWasRead();
        rig.hearWhatWasRead();
        System.gc();
        assertThat(gone.get()).isNull();
    }

    private WeakReference<Hands> comeAndGo() {
        Hands worker = rig.worker().credit(1);
        worker.leave();
        return new WeakReference<>(worker);
    }
}
