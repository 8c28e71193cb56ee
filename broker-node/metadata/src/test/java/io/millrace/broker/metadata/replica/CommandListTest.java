package io.millrace.broker.metadata.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.internal.v1.AlterTopic;
import io.millrace.internal.v1.CommandList;
import io.millrace.internal.v1.DeleteTopicIntent;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.PutQueue;
import io.millrace.internal.v1.TakeProducerIds;
import io.millrace.internal.v1.TopicGone;
import io.millrace.internal.v1.TopicReady;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;

/** A list of commands in one entry has the effect of an entry for each command. */
final class CommandListTest {
    private static final int COMMANDS = 200;

    /** Few topics and queues, so that many commands are refused or change nothing. */
    private static final int NAMES = 4;

    private static final List<QueueEntry.State> STATES = List.of(QueueEntry.State.values());

    @Seeds(20)
    void aListChangesWhatItsCommandsChangeOneByOne(long seed) {
        Random random = new Random(seed);
        ClusterImage begin = ClusterImageTest.changed(ClusterImageTest.formed(3).raiseFormats(Formats.NEWEST));
        ClusterImage alone = begin;
        ClusterImage listed = begin;
        List<Outcome> outcomesAlone = new ArrayList<>();
        List<Outcome> outcomesListed = new ArrayList<>();
        CommandList.Builder list = CommandList.newBuilder();
        for (int i = 0; i < COMMANDS; i++) {
            MetadataEntry.Builder command = command(random);
            EntryDecision.Decided one = EntryDecision.decide(
                    alone, command.clone().setFormat(1).build().toByteArray());
            alone = one.image();
            outcomesAlone.addAll(one.outcomes());
            list.addCommands(command);
            if (random.nextInt(20) == 0 || i == COMMANDS - 1) {
                EntryDecision.Decided many = EntryDecision.decide(
                        listed,
                        MetadataEntry.newBuilder()
                                .setFormat(1)
                                .setList(list)
                                .build()
                                .toByteArray());
                listed = many.image();
                outcomesListed.addAll(many.outcomes());
                list.clear();
            }
        }
        assertThat(listed).isEqualTo(alone);
        assertThat(outcomesListed).isEqualTo(outcomesAlone);
        assertThat(outcomesAlone)
                .hasAtLeastOneElementOfType(Outcome.Changed.class)
                .hasAtLeastOneElementOfType(Outcome.Refused.class);
    }

    private static MetadataEntry.Builder command(Random random) {
        long number = random.nextInt(NAMES);
        UUID topic = new UUID(2, number);
        MetadataEntry.Builder command = MetadataEntry.newBuilder();
        return switch (random.nextInt(7)) {
            case 0 ->
                command.setCreateTopic(MetadataCodec.intent(
                        ClusterImageTest.topic(number, "topic-" + random.nextInt(NAMES), 1 + random.nextInt(3))));
            case 1 -> command.setTopicReady(TopicReady.newBuilder().setTopicId(IdBytes.of(topic)));
            case 2 -> command.setDeleteTopic(DeleteTopicIntent.newBuilder().setTopicId(IdBytes.of(topic)));
            case 3 -> command.setTopicGone(TopicGone.newBuilder().setTopicId(IdBytes.of(topic)));
            case 4 ->
                command.setAlterTopic(
                        AlterTopic.newBuilder().setTopicId(IdBytes.of(topic)).putSet("key", "" + random.nextInt(3)));
            case 5 ->
                command.setPutQueue(PutQueue.newBuilder()
                        .setTopicId(IdBytes.of(topic))
                        .setQueue(QueueCodec.row(new QueueEntry(
                                new UUID(3, number),
                                "queue-" + random.nextInt(NAMES),
                                STATES.get(random.nextInt(STATES.size())),
                                true,
                                QueueEntry.Settings.DEFAULT))));
            default -> command.setTakeProducerIds(TakeProducerIds.newBuilder().setCount(random.nextInt(3)));
        };
    }
}
