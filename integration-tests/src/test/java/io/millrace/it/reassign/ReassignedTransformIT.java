package io.millrace.it.reassign;

import static io.millrace.it.reassign.MovingCluster.assertEachOnce;
import static io.millrace.it.reassign.MovingCluster.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.layout.Balance;
import io.millrace.client.Consumer;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.ProducerRecord;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import io.millrace.client.Transformation;
import io.millrace.it.load.Meanwhile;
import io.millrace.testing.Nightly;
import io.millrace.testing.Sampled;
import io.millrace.testing.TestSize;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Atomic writes rely on a shared shard. */
@Nightly
@Sampled
@Timeout(900)
class ReassignedTransformIT {
    @Test
    void colocatedTopicsMoveTogetherAndOthersStay(@TempDir Path directory) {
        try (MovingCluster brokers = new MovingCluster(directory)) {
            transformWhileMoving(brokers);
            assertThat(balance(brokers, "in")).isEqualTo(Balance.ON);

            brokers.client.admin().createTopic(NewTopic.of("pair", 2));
            if (brokers.mover.shardOf("pair", 0) != brokers.mover.shardOf("pair", 1)) {
                brokers.mover.move("pair", 1, brokers.mover.shardOf("pair", 0));
            }
            ProducerRecord record = ProducerRecord.of("pair", new byte[1]);
            brokers.client
                    .newAtomicWrite()
                    .add(record.toPartition(0))
                    .add(record.toPartition(1))
                    .ifEndsAt(new TopicPartition("pair", 0), 0)
                    .send();
            eventually("balance=off").until(() -> balance(brokers, "pair") == Balance.ATOMIC_WRITE);
            brokers.verify();
        }
    }

    private static void transformWhileMoving(MovingCluster brokers) {
        brokers.client.admin().createTopic(NewTopic.of("in", 2));
        brokers.client.admin().createTopic(NewTopic.beside("in", "out"));
        AtomicInteger written = new AtomicInteger();
        AtomicInteger copied = new AtomicInteger();
        int moves = TestSize.of(4, 12);
        try (Meanwhile feed = brokers.feed("in", written);
                Meanwhile copier = Meanwhile.run("transform", goesOn -> copy(brokers.client, copied, goesOn))) {
            for (int move = 0; move < moves; move++) {
                int before = written.get();
                eventually("copies").failFast(copier::check).until(() -> copied.get() > before);
                brokers.mover.move(move % 3 == 0 ? "out" : "in", move % 2);
                brokers.mover.moveSlot("copies");
            }
            feed.finish();
            eventually("all copies")
                    .failFast(copier::check)
                    .until(() -> brokers.read("out").size() >= written.get());
            copier.finish();
        }
        assertEachOnce(brokers.values("out"), written.get());
    }

    private static void copy(MillraceClient client, AtomicInteger copied, BooleanSupplier goesOn) {
        try (Consumer consumer = client.newConsumer()) {
            consumer.join("copies", StartAt.start(), "in");
            Transformation copy = client.transform(
                    consumer,
                    record -> List.of(
                            ProducerRecord.of("out", record.offset() % 2 == 0 ? record.key() : null, record.value())));
            while (goesOn.getAsBoolean()) {
                copied.addAndGet(copy.run(Duration.ofMillis(100)));
            }
        }
    }

    private static Balance balance(MovingCluster brokers, String topic) {
        return Objects.requireNonNull(brokers.mover
                        .metadata()
                        .image()
                        .topic(brokers.mover.partition(topic, 0).topic()))
                .balance();
    }
}
