package io.millrace.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.doctor.Finding.Verdict;
import io.millrace.management.BrokerDetails;
import io.millrace.management.BrokerDetails.SettingValue;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A cluster that has outgrown its seeds should rule out forming another one. */
class JoinOnlyTest {
    private static BrokerDetails broker(int id, SettingValue... settings) {
        return new BrokerDetails(id, "", 0, false, List.of(), List.of(settings));
    }

    private static BrokerDetails broker(int id, String seeds, boolean isJoinOnly) {
        return broker(id, seeds(seeds), new SettingValue("cluster.join-only", String.valueOf(isJoinOnly), "", "", ""));
    }

    private static SettingValue seeds(String seeds) {
        return new SettingValue("cluster.seeds", seeds, "", "", "");
    }

    @Test
    void warnsOfTheBrokersThatLackTheSettingWithoutFailing() {
        Finding finding = JoinOnly.judge(
                        3, List.of(broker(1, "a:1", false), broker(2, "a:1", true), broker(3, "a:1", false)))
                .orElseThrow();
        assertThat(finding.verdict()).isEqualTo(Verdict.WARNING);
        assertThat(finding.found()).contains("cluster.join-only is not set on brokers 1, 3");
        assertThat(JoinOnly.judge(4, List.of(broker(1, "a:1,b:1,c:1", false)))).isPresent();
    }

    @Test
    void saysNothingIfNoSecondClusterCanForm() {
        assertThat(JoinOnly.judge(3, List.of(broker(1, "a:1", true)))).isEmpty();
        assertThat(JoinOnly.judge(3, List.of(broker(1, "a:1,b:1,c:1", false)))).isEmpty();
        assertThat(JoinOnly.judge(1, List.of(broker(1, "", false)))).isEmpty();
    }

    @Test
    void saysNothingOfBrokersThatDoNotShowTheSetting() {
        assertThat(JoinOnly.judge(3, List.of(broker(1), broker(2, seeds("a:1")))))
                .isEmpty();
    }

    @Test
    void contactsReplaceTheSetting() {
        for (String source : List.of("default", "command line")) {
            BrokerDetails broker = broker(
                    1,
                    seeds("a:1"),
                    new SettingValue("cluster.join-only", "false", "", "", ""),
                    new SettingValue("cluster.contacts", "", source, "", ""));
            assertThat(JoinOnly.judge(3, List.of(broker)).isPresent()).isEqualTo(source.equals("default"));
        }
    }
}
