package io.millrace.it.faults.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.client.PartitionDescription;
import io.millrace.it.cluster.Network;
import io.millrace.it.faults.testbed.Testbed;
import io.millrace.it.faults.testbed.Waits;
import java.util.List;

/** Silently drops the packets between the cluster and its mirror. Clients still reach both. */
public record SiteCut() implements Fault {
    /** A connected mirror normally copies new records in much less than this time. */
    private static final int OBSERVATION_MILLIS = 2_000;

    @Override
    public Repair inject(Target target) {
        target.cluster().awaitHealthy();
        Network network = target.cluster().network();
        List<Integer> brokers = target.cluster().ids();
        brokers.forEach(broker -> {
            network.cut(broker, Testbed.MIRROR_MACHINE);
            network.cut(Testbed.MIRROR_MACHINE, broker);
        });
        awaitLag(target);
        return () -> brokers.forEach(broker -> {
            network.heal(broker, Testbed.MIRROR_MACHINE);
            network.heal(Testbed.MIRROR_MACHINE, broker);
        });
    }

    private static void awaitLag(Target target) {
        String topic = target.round().topics().get(0);
        MillraceClient source = target.round().testbed().client();
        try (MillraceClient mirror = target.round().connectToMirror()) {
            Waits.eventually("a mirror that falls behind").untilAsserted(() -> {
                long copied = endOffsets(mirror, topic);
                long written = endOffsets(source, topic);
                assertThat(written).isGreaterThan(copied);
                Waits.pause(OBSERVATION_MILLIS);
                assertThat(endOffsets(mirror, topic)).isEqualTo(copied);
                target.note("the mirror stays at " + copied + " of " + written + " records");
            });
        }
    }

    /** Returns their sum, which is 0 if the mirror has not created the topic yet. */
    private static long endOffsets(MillraceClient client, String topic) {
        return client.admin().listTopics().stream()
                .filter(listed -> listed.name().equals(topic))
                .flatMap(listed -> client.admin().describeTopic(topic).partitions().stream())
                .mapToLong(PartitionDescription::logEnd)
                .sum();
    }
}
