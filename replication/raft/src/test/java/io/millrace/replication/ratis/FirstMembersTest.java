package io.millrace.replication.ratis;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class FirstMembersTest {
    @Test
    void aGroupWhoseBrokersAllRestartBeforeTheFirstElectionElectsALeader(@TempDir Path directory) throws Exception {
        try (TestRaftGroup group = TestRaftGroup.unstarted(directory, 3)) {
            // No two brokers run at the same time, so there is no election.
            for (int id = 1; id <= 3; id++) {
                group.start(id);
                group.stop(id);
            }

            for (int id = 1; id <= 3; id++) {
                group.startWithStoredMembers(id);
            }

            group.propose(group.awaitLeader(), "a", 100).get(20, TimeUnit.SECONDS);
            group.awaitEqual(List.of("a"));
        }
    }
}
