package io.millrace.it.faults.check;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.SchemasTopic;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.Mirrors;
import io.millrace.it.faults.testbed.BufferLeaks;
import io.millrace.it.faults.testbed.Records;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.faults.testbed.Waits;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The mirror catches up, has the source's records at the same offsets, and passes {@code mirror verify}. It is then stopped. */
public record EqualMirror() implements Check {
    @Override
    public String verify(Round round) {
        long records = 0;
        try (MillraceClient mirror = round.connectToMirror()) {
            for (String topic : round.topics()) {
                // A link does not copy the topics of AMQP queues.
                if (topic.startsWith(round.name("")) || topic.equals(SchemasTopic.NAME)) {
                    records += compare(round.testbed().client(), mirror, topic);
                }
            }
            BufferLeaks.assertNone(
                    round.mirror(), () -> Waits.retry("the mirror's topics", mirror.admin()::listTopics));
        }
        round.mirror().kill();
        round.testbed().errors().assertOnlyExpected(round.mirror().log());
        assertThat(records).isPositive();
        return records + " records";
    }

    private static long compare(MillraceClient source, MillraceClient mirror, String topic) {
        List<String> expected = Records.fingerprints(source, topic);
        boolean isCompacted = Waits.retry(
                        "the settings of " + topic, () -> source.admin().describeTopic(topic))
                .config()
                .containsValue("compact");
        Waits.eventually("the mirror of " + topic).untilAsserted(() -> {
            assertThat(mirror.admin().mirrors().describe(Round.LINK, topic))
                    .returns(MirrorTopic.State.MIRRORING, MirrorTopic::state);
            List<String> copied = new ArrayList<>(Records.fingerprints(mirror, topic));
            if (isCompacted) {
                // The mirror may still have records that the source has removed.
                copied.retainAll(Set.copyOf(expected));
            }
            Records.assertSame(topic, copied, expected);
        });
        Mirrors.Comparison comparison =
                Waits.retry("mirror verify", () -> mirror.admin().mirrors().verify(Round.LINK, topic));
        assertThat(comparison.differences()).as("mirror verify of %s", topic).isEmpty();
        return comparison.records();
    }
}
