package io.millrace.it.reassign;

import static io.millrace.it.reassign.MovingCluster.LOAD;
import static io.millrace.it.reassign.MovingCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.NewTopic;
import io.millrace.client.PartitionDescription;
import io.millrace.client.StartAt;
import io.millrace.it.load.KafkaWorkload;
import io.millrace.it.load.ReleasedClients;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.FullStage;
import io.millrace.testing.Nightly;
import io.millrace.testing.Release;
import io.millrace.testing.TestSize;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A partition and the slots of its groups move under producers and consumers, which see changes of leader. */
@FullStage
@Timeout(900)
class ReassignedClientsIT {
    private static final String MEMBERS = "members";
    private static final int MOVES = TestSize.of(4, 12);

    @Test
    @AlsoNightly
    void noClientFailsOrLosesItsPosition(@TempDir Path directory) {
        try (MovingCluster brokers = new MovingCluster(directory);
                KafkaWorkload kafka = new KafkaWorkload(brokers.kafka(), LOAD, brokers.load.history())) {
            Set<Long> handled = ConcurrentHashMap.newKeySet();
            brokers.client.subscribe(LOAD).group(MEMBERS).from(StartAt.start()).handle(record -> {
                if (record.partition() == 0) {
                    handled.add(record.offset());
                }
            });
            Supplier<Integer> epochAfterProgress = () -> {
                long end = describe(brokers).logEnd();
                eventually("Kafka's clients").until(() -> kafka.hasPassed(end));
                eventually("the member")
                        .until(() -> LongStream.rangeClosed(0, end).allMatch(handled::contains));
                return describe(brokers).leaderEpoch();
            };
            List<String> groups = Stream.concat(
                            KafkaWorkload.GROUPS.stream(), Stream.of(MEMBERS, KafkaWorkload.SHARE_GROUP, LOAD))
                    .toList();
            List<Integer> epochs = new ArrayList<>(List.of(epochAfterProgress.get()));
            for (int move = 0; move < MOVES; move++) {
                brokers.mover.move(LOAD, 0);
                brokers.load.awaitProgress(MovingCluster.PATIENCE);
                brokers.mover.moveSlot(groups.get(move % groups.size()));
                epochs.add(epochAfterProgress.get());
            }
            kafka.finish();
            brokers.verify();

            assertThat(epochs).isSorted().doesNotHaveDuplicates();
        }
    }

    private static PartitionDescription describe(MovingCluster brokers) {
        return brokers.client.admin().describeTopic(LOAD).partitions().get(0);
    }

    @Test
    @Nightly
    void releasedClientsNeedNoUpdate(@TempDir Path directory) throws Exception {
        try (MovingCluster brokers = new MovingCluster(directory)) {
            brokers.client.admin().createTopic(NewTopic.of(ReleasedClients.TOPIC, 1));
            try (ReleasedClients clients = new ReleasedClients(Release.LATEST, brokers.bootstrap(), directory)) {
                clients.awaitProgress();
                for (int move = 0; move < MOVES; move++) {
                    brokers.mover.move(ReleasedClients.TOPIC, 0);
                    brokers.mover.moveSlot(ReleasedClients.TOPIC);
                    clients.awaitProgress();
                }
                clients.finish();
            }
            brokers.verify();
        }
    }
}
