package io.millrace.broker.metadata.replica;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.NewTopic;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.QueueChanges;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.DeclareQueue;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.TopicRow;
import io.millrace.testing.Seeds;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The encoded settings of a declare have the meaning of protobuf's maps. */
final class SettingsCodecTest {
    private static final ClusterImage FORMED =
            changed(ClusterImageTest.formed(2).raiseFormats(Formats.NEWEST));
    private static final QueueEntry QUEUE =
            new QueueEntry(new UUID(3, 1), "work", QueueEntry.State.LIVE, true, QueueEntry.Settings.DEFAULT);
    private static final List<String> TEXTS = List.of("", "a", "b", "Größe", "队列", "x".repeat(300));

    private static Map<String, String> settings(Random random) {
        Map<String, String> settings = new HashMap<>();
        for (int i = random.nextInt(4); i > 0; i--) {
            settings.put(TEXTS.get(random.nextInt(TEXTS.size())), TEXTS.get(random.nextInt(TEXTS.size())));
        }
        return settings;
    }

    private static NewTopic topic(Map<String, String> config, Map<String, String> foreign) {
        return new NewTopic(
                new UUID(2, 1), Namespace.DEFAULT, "topic", 1, 1, Placement.CLIENT, config, foreign, List.of(), null);
    }

    private static Outcome applied(DeclareQueue.Builder command) {
        return EntryDecision.decide(
                        FORMED,
                        MetadataEntry.newBuilder()
                                .setFormat(1)
                                .setDeclareQueue(command)
                                .build()
                                .toByteArray())
                .outcomes()
                .get(0);
    }

    @Seeds(100)
    void commandsAndRowsKeepTheSettings(long seed) throws InvalidProtocolBufferException {
        Random random = new Random(seed);
        Map<String, String> config = settings(random);
        Map<String, String> foreign = settings(random);
        NewTopic wanted = topic(config, foreign);
        Outcome expected = QueueChanges.declare(FORMED, wanted, QUEUE);

        assertThat(applied(MetadataCodec.declare(wanted, QUEUE).toBuilder())).isEqualTo(expected);
        assertThat(applied(DeclareQueue.newBuilder()
                        .setTopic(MetadataCodec.intent(wanted))
                        .setQueue(QueueCodec.row(QUEUE))))
                .as("with the settings in maps")
                .isEqualTo(expected);

        Topic topic = Objects.requireNonNull(changed(expected).topic(wanted.id()));
        TopicRow row = TopicRow.parseFrom(MetadataCodec.topicRow(topic).toByteArray());
        assertThat(row).isEqualTo(MetadataCodec.topicRow(topic));
        assertThat(row.getConfigMap()).isEqualTo(config);
        assertThat(row.getForeignConfigMap()).isEqualTo(foreign);
        assertThat(MetadataCodec.topic(row).config()).isSameAs(topic.config());
    }

    @Test
    void aDeclareWithOtherBytesThanSettingsIsRefused() {
        ByteString damaged = ByteString.copyFrom(new byte[] {0x4a, 0x7f});
        ByteString withName = TopicRow.newBuilder().setName("other").build().toByteString();
        ByteString withUnknownField = ByteString.copyFrom(new byte[] {(byte) 0xf8, 0x7f, 1});
        for (ByteString settings : List.of(damaged, withName, withUnknownField)) {
            assertThat(applied(MetadataCodec.declare(topic(Map.of(), Map.of()), QUEUE).toBuilder()
                            .setTopicSettings(settings)))
                    .isInstanceOfSatisfying(
                            Outcome.Refused.class,
                            refused -> assertThat(refused.fault().message()).contains("the settings of a topic"));
        }
    }
}
