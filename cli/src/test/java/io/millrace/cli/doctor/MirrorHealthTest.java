package io.millrace.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.millrace.cli.doctor.Finding.Verdict;
import io.millrace.client.admin.Link;
import io.millrace.client.admin.LinkDescription;
import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.MirrorTopic.State;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class MirrorHealthTest {
    private static List<Finding> judge(boolean isPaused, String problem, MirrorTopic... topics) {
        Link link = new Link("old", "kafka", List.of("*"), List.of(), "", "default", "id", isPaused);
        return MirrorHealth.judge(new LinkDescription(link, problem, List.of(topics), List.of(), List.of()));
    }

    private static MirrorTopic topic(String name, State state, long behindMinutes, String problem) {
        OptionalLong behind = OptionalLong.of(behindMinutes * 60_000);
        return new MirrorTopic(
                name, name, state, 1, OptionalLong.of(0), behind, 0, problem, List.of(), List.of(), List.of());
    }

    @Test
    void acceptsALinkThatKeepsUp() {
        assertThat(judge(false, "", topic("a", State.MIRRORING, 1, ""), topic("b", State.PROMOTED, 60, "")))
                .containsExactly(Finding.ok("mirror", "link old has 2 topics and no problems"));
    }

    @Test
    void reportsEachTopicThatHasAProblemOrIsBehind() {
        assertThat(judge(false, "", topic("a", State.FAILED, 9, "diverged"), topic("b", State.MIRRORING, 9, "")))
                .extracting(Finding::verdict, Finding::found)
                .containsExactly(
                        tuple(Verdict.BAD, "link old, topic a: diverged"),
                        tuple(Verdict.WARNING, "link old, topic b is 9 min 00 s behind"));
    }

    @Test
    void reportsTheCauseInsteadOfEachTopicThatFallsBehind() {
        MirrorTopic late = topic("a", State.MIRRORING, 9, "");
        assertThat(judge(false, "login refused", late))
                .extracting(Finding::verdict, Finding::found)
                .containsExactly(tuple(Verdict.BAD, "link old: login refused"));
        assertThat(judge(true, "", late)).extracting(Finding::found).containsExactly("link old is paused");
    }

    @Test
    void reportsAnUnreachableSourceOnce() {
        String repeated = "partition 0 is not being copied: no response";
        assertThat(judge(
                        false,
                        "no response",
                        topic("a", State.MIRRORING, 9, repeated),
                        topic("b", State.MIRRORING, 9, repeated),
                        topic("c", State.FAILED, 9, "diverged")))
                .extracting(Finding::found)
                .containsExactly(
                        "link old: no response",
                        "link old, topic c: diverged",
                        "link old also reports a problem for 2 topics");
    }
}
