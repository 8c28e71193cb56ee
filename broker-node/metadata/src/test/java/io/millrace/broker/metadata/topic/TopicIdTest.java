package io.millrace.broker.metadata.topic;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

class TopicIdTest {
    @Test
    void isOneThatKafkasClientsWouldDraw() {
        assertThat(Topics.isAllowed(new UUID(0, 0))).isFalse();
        assertThat(Topics.isAllowed(new UUID(0, 1))).isFalse();
        assertThat(Topics.isAllowed(new UUID(0, 2))).isTrue();
        Random random = new Random(1);
        for (int i = 0; i < 1_000; i++) {
            UUID id = new UUID(random.nextLong(), random.nextLong());
            String text = new Uuid(id.getMostSignificantBits(), id.getLeastSignificantBits()).toString();
            assertThat(Topics.isAllowed(id)).as(text).isEqualTo(!text.startsWith("-"));
        }
    }
}
