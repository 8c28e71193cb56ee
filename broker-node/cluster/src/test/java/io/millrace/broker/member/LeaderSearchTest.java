package io.millrace.broker.member;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.cluster.LeaderTable;
import org.junit.jupiter.api.Test;

class LeaderSearchTest {
    private static final int SELF = 2;
    private final LeaderTable leaders = new LeaderTable();

    private int leaderAfter(int broker, int followed) {
        LeaderSearch.learnFollowed(SELF, leaders, broker, LeaderStates.status(LeaderStates.follower(1, followed, "")));
        return leaders.broker(1);
    }

    @Test
    void aFormerLeaderNamesItsSuccessorBehindACut() {
        leaders.announced(1, 0, 1);

        assertThat(leaderAfter(SELF, 3)).isEqualTo(1);
        assertThat(leaderAfter(1, SELF)).isEqualTo(1);
        assertThat(leaderAfter(1, 3)).isEqualTo(3);
    }
}
