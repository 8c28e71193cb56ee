package io.millrace.cli.mirror;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.MirrorTopic.Partition;
import io.millrace.client.admin.Mirrors;
import java.time.Instant;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class MirrorReportTest {
    private static final OptionalLong NONE = OptionalLong.empty();
    private static final Instant SEEN = Instant.parse("2026-03-01T08:00:02.345Z");

    private static MirrorTopic topic(MirrorTopic.State state, Partition... partitions) {
        return new MirrorTopic(
                "orders",
                "orders",
                state,
                partitions.length,
                NONE,
                NONE,
                0,
                "",
                List.of(),
                List.of(partitions),
                List.of());
    }

    private static Partition promoted(int number, long offset, OptionalLong sourceEnd) {
        return new Partition(number, OptionalLong.of(offset + 7), sourceEnd, SEEN, OptionalLong.of(offset), "");
    }

    @Test
    void namesTheOffsetsThatAFailoverHasLost() {
        assertThat(MirrorReport.promotion(topic(
                        MirrorTopic.State.PROMOTED,
                        promoted(0, 5000, OptionalLong.of(5120)),
                        promoted(1, 40, OptionalLong.of(40)),
                        promoted(2, 0, NONE),
                        new Partition(3, NONE, NONE, null, NONE, ""))))
                .containsExactly(
                        "orders/0 is writable from 5000. At least 5000-5119 are missing (source seen 2026-03-01T08:00:02Z).",
                        "orders/1 is writable from 40.",
                        "orders/2 is writable from 0. The source's end is unknown.",
                        "orders/3 is promoted, but its leader did not report from which offset.");
    }

    @Test
    void escapesControlCharactersOfTheSource() {
        Mirrors.Promotion refused = new Mirrors.Promotion(
                List.of(), List.of(new Mirrors.Blocker("orders", "group \033[2Ja has members")), List.of(), List.of());
        assertThat(MirrorReport.blockers(refused))
                .singleElement()
                .asString()
                .doesNotContain("\033")
                .endsWith("has members");
    }

    @Test
    void namesTheTopicsThatAFailoverHasLeftOut() {
        Mirrors.Promotion failover =
                new Mirrors.Promotion(List.of(), List.of(), List.of("topic \033[2Jb is missing"), List.of());
        assertThat(MirrorReport.warnings(failover.warnings()))
                .singleElement()
                .asString()
                .doesNotContain("\033")
                .startsWith("warning: topic ");
    }

    @Test
    void aFailoverOfACaughtUpMirrorSaysWhenTheSourceWasSeen() {
        assertThat(MirrorReport.failover(topic(MirrorTopic.State.PROMOTED, promoted(0, 40, OptionalLong.of(40)))))
                .containsExactly(
                        "orders/0 is writable after a gap from 40. It was caught up (source seen 2026-03-01T08:00:02Z).");
    }
}
