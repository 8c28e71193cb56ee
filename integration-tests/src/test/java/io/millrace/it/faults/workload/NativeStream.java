package io.millrace.it.faults.workload;

import io.millrace.client.ConsumerConfig;
import io.millrace.it.faults.testbed.Activity;
import io.millrace.it.faults.testbed.RackClient;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.load.Workload;
import java.io.IOException;
import java.util.Map;

/**
 * Java producers, a tail reader and a consumer that claims all partitions. Small and large records are mixed, so that
 * payloads travel both inside Raft's requests and beside them.
 */
public final class NativeStream extends Activity {
    private final String topic;
    private final Workload load;
    private long lastProgressNanos;

    public NativeStream(Round round, long seed) {
        super("native-stream", round, seed);
        int partitions = random.nextInt(3, 13);
        topic = createTopic("stream", partitions, Map.of());
        Workload.Size size = new Workload.Size(
                random.nextInt(1, 3),
                1,
                partitions,
                2 * partitions,
                random.nextInt(10, 25),
                random.nextInt(16, 2_000),
                1);
        ConsumerConfig consumer = ConsumerConfig.builder()
                .rack(round.readsInRack(RackClient.MILLRACE, topic))
                .build();
        load = own(new Workload(
                testbed.cluster().bootstrap(),
                topic,
                size,
                config -> testbed.cluster().credentials().login(config).consumer(consumer)));
    }

    @Override
    public void start() {
        load.start();
        lastProgressNanos = System.nanoTime();
    }

    /** Progress needs an acknowledgement from every partition. */
    @Override
    public synchronized long progress() {
        if (load.gaps().allSince(lastProgressNanos)) {
            lastProgressNanos = System.nanoTime();
            countProgress();
        }
        return super.progress();
    }

    @Override
    public void awaitWriters() {
        load.finish();
    }

    @Override
    public String verify() throws IOException {
        Histories.verify(round, topic, load.history());
        return load.history().summary();
    }
}
