package io.millrace.broker.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.metadata.routing.ShardCommands;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class GroupPositionsTest {
    @Test
    @SuppressWarnings("NullAway") // Measuring the lag fetches no records.
    void theCallerOfAMeasurementTouchesNoShard() {
        List<String> events = new ArrayList<>();
        Partitions partitions = new Partitions(
                () -> ClusterImage.EMPTY,
                shard -> {
                    events.add("shard");
                    return null;
                },
                Routes.alone(1, shard -> {
                    events.add("shard");
                    return null;
                }));
        Router router = Router.standalone(partitions::image, () -> 0);
        Queue<Runnable> tasks = new ArrayDeque<>();
        GroupPositions positions = new GroupPositions(
                new ShardCommands(partitions, 1, router, router.clock()),
                new PositionCalls(router, new LedPositions(partitions, router.clock())),
                tasks::add);

        positions.lags(new UUID(1, 1), ClusterImage.EMPTY, List.of(1), lags -> events.add("measured"));

        assertThat(events).isEmpty();
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
        assertThat(events).startsWith("shard").endsWith("measured");
    }
}
