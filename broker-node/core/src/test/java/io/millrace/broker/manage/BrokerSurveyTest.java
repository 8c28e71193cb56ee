package io.millrace.broker.manage;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.leader.LeaderClient;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.quota.QuotaSet;
import java.util.List;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class BrokerSurveyTest {
    @Test
    void anUnreachableBrokerIsReportedAsMissingWithoutACall() {
        LeaderClient leaders = LeaderClient.standalone(() -> 0);
        ClusterImage image = withBrokers(1, 2, 3);
        BrokerSurvey survey = new BrokerSurvey(() -> image, leaders, broker -> broker != 2, () -> 0);

        BrokerSurvey.Answers<Integer> answers = survey.run(broker -> List.of(broker));

        assertThat(answers.values()).containsExactly(1, 3);
        assertThat(answers.missing()).containsExactly(2);
    }

    private static ClusterImage withBrokers(int... ids) {
        TreeMap<Integer, BrokerEntry> brokers = new TreeMap<>();
        for (int id : ids) {
            brokers.put(id, new BrokerEntry(id, "", List.of(), 0, BrokerEntry.State.ACTIVE, List.of(), 0));
        }
        ClusterImage empty = ClusterImage.EMPTY;
        return new ClusterImage(
                null,
                0,
                brokers,
                empty.shards(),
                empty.topics(),
                empty.slots(),
                0,
                empty.formats(),
                empty.access(),
                empty.namespaces(),
                empty.layout(),
                QuotaSet.EMPTY,
                BackupState.NONE);
    }
}
