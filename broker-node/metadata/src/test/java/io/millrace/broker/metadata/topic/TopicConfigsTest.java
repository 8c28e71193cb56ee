package io.millrace.broker.metadata.topic;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.Namespace;
import io.millrace.replication.state.Retention;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class TopicConfigsTest {
    private static final Retention A_DAY = new Retention(86_400_000, Retention.UNLIMITED, 0, 0);

    private final TopicConfigs configs = new TopicConfigs(1 << 20, A_DAY);

    private static Topic topic(Map<String, String> set) {
        return new Topic(
                new UUID(1, 2),
                Namespace.DEFAULT,
                "t",
                Topic.State.LIVE,
                Placement.RANGES,
                1,
                List.of(),
                set,
                Map.of(),
                List.of(),
                Map.of());
    }

    @Test
    void onlyTopicsThatAskForItAreOffloaded() {
        assertThat(List.<Map<String, String>>of(
                        Map.of(),
                        Map.of("local.retention.millis", "-1"),
                        Map.of("local.retention.bytes", "0", "offload", "off")))
                .noneMatch(set -> configs.of(topic(set)).offloads());
        assertThat(List.of(
                        Map.of("local.retention.millis", "1"),
                        Map.of("local.retention.bytes", "0"),
                        Map.of("offload", "on")))
                .allMatch(set -> configs.of(topic(set)).offloads());
    }

    @Test
    void saysWhatHoldsAlsoAfterAChange() {
        Topic plain = topic(Map.of());
        assertThat(configs.retention(plain)).isEqualTo(A_DAY);
        assertThat(configs.retention(plain.withConfig(Map.of("retention.millis", "5000"), Map.of()))
                        .millis())
                .isEqualTo(5000);
        assertThat(configs.retention(plain)).isEqualTo(A_DAY);
    }

    @Test
    void keepsWhatIsOnlyCompactedAndWhatNobodyKnows() {
        assertThat(configs.retention(topic(Map.of("cleanup.policy", "compact"))))
                .isEqualTo(Retention.FOREVER);
        assertThat(configs.retention(topic(Map.of("cleanup.policy", "compact,delete"))))
                .isEqualTo(A_DAY);
        assertThat(configs.retention(null)).isEqualTo(Retention.FOREVER);
    }
}
