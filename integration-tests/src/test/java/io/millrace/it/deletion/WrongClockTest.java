package io.millrace.it.deletion;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.fixture.PreferredLeaders;
import io.millrace.broker.fixture.ProduceCall;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.WireRecords;
import io.millrace.replication.shard.Shard;
import io.millrace.testing.FullStage;
import io.millrace.time.Time;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.TopicDescription;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A machine starts with its clock a year ahead: no record expires for it, though its broker leads. */
@Timeout(180)
@FullStage
final class WrongClockTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Time NEXT_YEAR =
            Time.of(InstantSource.offset(InstantSource.system(), Duration.ofDays(365)), System::nanoTime);

    @Test
    void nothingExpiresWhereTheLeaderHasAWrongClock(@TempDir Path directory) {
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            TopicDescription topic = topic(cluster.broker(1));
            int shard = topic.getPartitions(0).getShard();
            int leader = cluster.leader(1, topic, 0);
            produce(cluster.broker(leader), topic);
            cluster.stop(leader);
            cluster.start(leader, NEXT_YEAR);
            cluster.awaitReady();
            PreferredLeaders.elect(cluster);

            TestBroker wrong = cluster.broker(leader);
            produce(wrong, topic);
            assertThat(hoursAhead(wrong, shard)).isLessThan(1);
            assertThat(shard(wrong, shard).stored().partitions().get(0).records())
                    .isEqualTo(2);
            await("an alarm")
                    .atMost(PATIENCE)
                    .until(wrong::metrics, page -> page.contains("millrace_clock_ahead_seconds 3.15"));
        }
    }

    /** Nobody can tell it that it is wrong: it believes its own clock once that has stood for a while. */
    @Test
    void aBrokerAloneDoesNotExpireRecordsAtItsStart(@TempDir Path directory) {
        TopicDescription topic;
        try (TestBroker broker = TestBroker.start(directory)) {
            topic = topic(broker);
            produce(broker, topic);
        }
        try (TestBroker again = TestBroker.start(directory, NEXT_YEAR)) {
            produce(again, topic);
            int shard = topic.getPartitions(0).getShard();
            assertThat(hoursAhead(again, shard)).isLessThan(1);
            assertThat(shard(again, shard).stored().partitions().get(0).records())
                    .isEqualTo(2);
        }
    }

    private static TopicDescription topic(TestBroker broker) {
        return broker.admin()
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName("ticks")
                        .setPartitions(1)
                        .putConfig("retention.millis", "3600000")
                        .build())
                .getTopic();
    }

    private static void produce(TestBroker broker, TopicDescription topic) {
        await().atMost(PATIENCE).until(() -> {
            try (ProduceCall call = new ProduceCall(broker)) {
                return !call.send(WireRecords.batch(topic.getName(), 0, "tick"))
                        .getResults(0)
                        .hasError();
            }
        });
    }

    private static Shard shard(TestBroker broker, int id) {
        return broker.internals().shards().required(id);
    }

    private static long hoursAhead(TestBroker broker, int shard) {
        long ahead = TimeUnit.MICROSECONDS.toMillis(shard(broker, shard).stats().shardTimeMicros())
                - InstantSource.system().millis();
        return TimeUnit.MILLISECONDS.toHours(ahead);
    }
}
