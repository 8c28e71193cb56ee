package io.millrace.replication.ratis;

import static org.awaitility.Awaitility.await;

import io.millrace.replication.ReplicatedLog.Release;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A follower has only entry 0, and the leader has purged exactly that one and forgotten its term in a restart. */
@Timeout(120)
class PurgedFirstEntryTest {
    @Test
    void theFollowerIsToldToCopyACheckpoint(@TempDir Path directory) throws Exception {
        try (TestRaftGroup group = new TestRaftGroup(directory, 3)) {
            TestRaftGroup.Node first = group.awaitLeader();
            TestRaftGroup.Node second = group.node(first.id % 3 + 1);
            TestRaftGroup.Node third = group.node(second.id % 3 + 1);
            await().until(() -> group.nodes().stream()
                    .allMatch(each -> each.machine.applied().raftIndex() >= 0));
            group.stop(third.id);
            // A new term begins a new segment.
            first.host.transfer(0, second.voter, 10_000).get(20, TimeUnit.SECONDS);
            group.propose(group.awaitLeader(), "a", 100).get(20, TimeUnit.SECONDS);
            group.awaitEqual(List.of("a"));
            for (TestRaftGroup.Node each : List.of(first, second)) {
                each.log().release(Release.ALL);
                await().until(() -> {
                    each.log().checkpointed(each.machine.checkpoint());
                    return each.log().firstIndex() > 0;
                });
            }
            group.stop(first.id);
            group.stop(second.id);
            group.start(first.id);
            group.start(second.id);
            group.awaitLeader();

            group.start(third.id);

            await().atMost(Duration.ofSeconds(20)).until(() -> group.behind.containsKey(third.id));
        }
    }
}
