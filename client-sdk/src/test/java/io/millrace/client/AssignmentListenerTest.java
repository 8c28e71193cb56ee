package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.v1.FencedReason;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class AssignmentListenerTest {
    private static final TopicPartition P0 = FakeCluster.partition(0);
    private static final TopicPartition P1 = FakeCluster.partition(1);
    private static final Duration SHORT = Duration.ofMillis(10);

    private final FakeCluster cluster = new FakeCluster();
    private final MillraceClient client = cluster.connect();
    private final Consumer consumer = client.newConsumer();
    private final List<String> calls = new ArrayList<>();
    private java.util.function.Consumer<TopicPartition> onAssigned = partition -> {};
    private Runnable onRevoked = () -> {};

    @BeforeEach
    void listen() {
        cluster.create(1);
        cluster.append(0, 10, 1);
        consumer.commitManually();
        consumer.listen(new AssignmentListener() {
            @Override
            public void assigned(Map<TopicPartition, ClaimedPosition> partitions) {
                partitions.keySet().forEach(onAssigned);
                partitions.keySet().forEach(each -> calls.add("assigned " + each));
            }

            @Override
            public void revoked(Set<TopicPartition> partitions) {
                onRevoked.run();
                partitions.forEach(each -> calls.add("revoked " + each));
            }

            @Override
            public void lost(Set<TopicPartition> partitions) {
                partitions.forEach(each -> calls.add("lost " + each));
            }
        });
        consumer.join("g", StartAt.start(), "t");
    }

    @AfterEach
    void close() throws IOException {
        cluster.close();
    }

    private List<Long> read(int count) {
        List<Long> offsets = new ArrayList<>();
        while (offsets.size() < count) {
            consumer.poll(SHORT, count - offsets.size()).forEach(record -> offsets.add(record.offset()));
        }
        return offsets;
    }

    @Test
    void onlyTheApplicationCommitsAndNeverBackwards() {
        read(10);
        consumer.poll(SHORT);
        consumer.commit(Map.of(P0, 4L));
        consumer.seek(P0, 1);
        consumer.commit();
        read(9);
        consumer.poll(SHORT);
        consumer.close();
        assertThat(cluster.committed(0)).isEqualTo(4);
        assertThat(calls).containsExactly("assigned t/0", "revoked t/0");
    }

    @Test
    void aCommitInRevokedOmitsTheLastPollWhenTheConsumerCloses() {
        onRevoked = consumer::commit;
        read(4);
        read(1);

        consumer.close();

        assertThat(cluster.committed(0)).isEqualTo(4);
    }

    @Test
    void aCommitBeforeCloseIsNotUndoneByOneInRevoked() {
        onRevoked = consumer::commit;
        read(5);
        consumer.commit();

        consumer.close();

        assertThat(cluster.committed(0)).isEqualTo(5);
    }

    @Test
    void aCommitInRevokedReachesTheNextOwner() {
        cluster.state.addPartition("t");
        cluster.append(1, 5, 1);
        onRevoked = consumer::commit;
        read(15);
        Consumer other = client.newConsumer();
        other.join("g", StartAt.start(), "t");
        while (other.assignment().isEmpty()) {
            consumer.poll(SHORT);
            assertThat(other.poll(SHORT)).isEmpty();
        }
        assertThat(other.position(P1)).isEqualTo(5);
        assertThat(calls).endsWith("revoked t/1");
    }

    @Test
    void aSeekInAssignedReplacesAnExpiredOffset() {
        read(8);
        Bookmark stored = consumer.bookmark(P0);
        onAssigned = partition -> consumer.seek(partition, stored);
        read(2);
        cluster.trim(0, 5);
        cluster.state.coordinator.expire(0, FencedReason.SESSION_TIMED_OUT);
        assertThat(read(2)).containsExactly(8L, 9L);
        assertThat(calls).containsExactly("assigned t/0", "lost t/0", "assigned t/0");
    }

    @Test
    void aFailingCallIsRepeatedWhileOtherPartitionsContinue() {
        read(1);
        onAssigned = partition -> consumer.poll(SHORT);
        cluster.state.addPartition("t");
        cluster.append(1, 1, 1);
        assertThatThrownBy(() -> read(10)).hasMessageContaining("must not poll");
        cluster.append(0, 1, 1);
        while (consumer.position(P0) < 11) {
            try {
                assertThat(consumer.poll(SHORT))
                        .extracting(ConsumerRecord::partition)
                        .containsOnly(0);
            } catch (IllegalStateException e) {
                assertThat(e).hasMessageContaining("must not poll");
            }
        }
        onAssigned = partition -> {};
        assertThat(read(1)).containsExactly(0L);
    }

    @Test
    void theBookmarkOfADeletedTopicIsRefused() {
        read(1);
        Bookmark old = consumer.bookmark(P0);
        consumer.close();
        cluster.create(1);
        Consumer next = client.newConsumer();
        next.assign("t");
        assertThatThrownBy(() -> next.seek(P0, old)).hasMessageContaining("UNKNOWN_TOPIC");
    }
}
