package io.millrace.it.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.testing.FullStage;
import io.millrace.v1.DeleteTopicRequest;
import io.millrace.v1.PartitionDescription;
import io.millrace.v1.TopicDescription;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A topic whose shards have their leaders on three brokers, and different terms, is deleted and created again. */
@FullStage
@Timeout(180)
final class RecreatedTopicTest {
    @Test
    void noPartitionHasALowerLeaderEpochThanBefore(@Shared TestCluster cluster) {
        TestBroker broker = cluster.broker(1);
        int highest = 0;
        for (int round = 0; round < 3; round++) {
            TopicDescription topic = broker.createTopic("again", 3);
            List<Integer> epochs = topic.getPartitionsList().stream()
                    .filter(partition -> partition.getLeader() >= 0)
                    .map(PartitionDescription::getLeaderEpoch)
                    .sorted()
                    .toList();
            assertThat(epochs.get(0)).isGreaterThanOrEqualTo(highest);
            highest = epochs.get(epochs.size() - 1);
            var _ = broker.admin()
                    .deleteTopic(
                            DeleteTopicRequest.newBuilder().setName("again").build());
        }
    }
}
