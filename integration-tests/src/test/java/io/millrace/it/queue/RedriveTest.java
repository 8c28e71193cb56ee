package io.millrace.it.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.PoisonException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.Queues;
import io.millrace.replication.state.ShardCommand.TrimPartition;
import io.millrace.testing.FullStage;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

@FullStage
class RedriveTest {
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @Test
    void aDeadMessageWithoutItsRecordIsNotRedriven(@Shared TestBroker broker, @UniqueName String name) {
        try (MillraceClient client = Millrace.connect("127.0.0.1:" + broker.port("grpc"));
                Producer producer = client.newProducer()) {
            Queues queues = client.queues();
            queues.createWithTopic(name, name, QueueSettings.DEFAULT);
            for (int i = 0; i < 3; i++) {
                producer.send(ProducerRecord.of(name, new byte[1])).join();
            }
            try (QueueWorker _ = client.work(name).handle(message -> {
                throw new PoisonException("never");
            })) {
                await().atMost(PATIENCE).until(() -> queues.dead(name, 10).size() == 3);
            }

            // Before formats 5, a trim names no queue, and so leaves their dead messages.
            Partitions partitions = broker.broker.core().partitions();
            Partitions.Place place = partitions.place(partitions.topic(Caller.BROKER, name), 0);
            place.shard()
                    .executeTogether(List.of(new TrimPartition(place.id(), 2)), System.nanoTime() + PATIENCE.toNanos())
                    .get(0)
                    .join();

            Queues.Redrive all = new Queues.Redrive("", 0, false);
            assertThat(queues.planRedrive(name, all)).isOne();
            assertThat(queues.redrive(name, all)).isOne();
            assertThat(queues.describe(name).partitions().get(0).dead()).isEqualTo(2);
        }
    }
}
