package io.millrace.it.queue;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import io.millrace.broker.core.Core;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.broker.manage.BrokerSurvey;
import io.millrace.broker.manage.QueueMeter;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.QueueChanges;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.testing.FullStage;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

@FullStage
final class NewQueueCountTest {
    /** The declaration is only in the image of this meter, so its partition is never created. */
    @Test
    void aDeclaredQueueIsEmptyBeforeItsPartitionExists(@Shared TestBroker broker, @UniqueName String name) {
        Core core = broker.broker.core();
        QueueEntry queue =
                new QueueEntry(new UUID(3, 1), name, QueueEntry.State.LIVE, true, QueueEntry.Settings.DEFAULT);
        ClusterImage image =
                changed(QueueChanges.declare(core.metadata().image(), ClusterImageTest.topic(1, name, 1), queue));
        Router router = Router.standalone(() -> image, System::nanoTime);
        Routes routes = Routes.alone(
                broker.id(),
                shard -> broker.internals().shards().required(shard).leadership());
        QueueMeter meter = new QueueMeter(
                new Partitions(() -> image, core.partitions()::replica, routes),
                core.queues().dispatch(),
                new BrokerSurvey(router));

        assertThat(meter.statistics(Caller.BROKER, List.of(name), Duration.ofSeconds(30)))
                .hasEntrySatisfying(
                        name,
                        counts -> assertThat(counts.ready() + counts.unacked()).isZero());
    }
}
