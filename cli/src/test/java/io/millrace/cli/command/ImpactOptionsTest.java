package io.millrace.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.cli.FakeTerminal;
import io.millrace.management.ChangeImpact;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

final class ImpactOptionsTest {
    private static final ChangeImpact LOSS = new ChangeImpact(1, 4, 0, true, List.of("4 messages would be dropped"));

    private static String review(ChangeImpact impact, boolean isTerminal, String typed, String... options)
            throws IOException {
        FakeTerminal fake = new FakeTerminal();
        CommandLine.populateCommand(new ImpactOptions(), options)
                .review(fake.with(typed, Map.of(), isTerminal), impact, "p");
        return fake.err();
    }

    @Test
    void messagesAreRemovedOnlyWithConsent() throws IOException {
        assertThatThrownBy(() -> review(LOSS, false, "p")).hasMessageContaining("use --yes");
        assertThat(review(LOSS, false, "", "--dry-run")).isEmpty();
        assertThat(review(LOSS, true, "", "--yes")).contains("4 messages").doesNotContain("Type");
        assertThat(review(ChangeImpact.NONE, true, "")).isEmpty();
        assertThat(review(LOSS, true, "p")).contains("4 messages", "Type 'p'");
        assertThatThrownBy(() -> review(LOSS, true, "no")).hasMessage("nothing was changed");
    }
}
