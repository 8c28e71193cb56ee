package io.millrace.cli.command;

import io.millrace.cli.output.Legible;
import io.millrace.management.ChangeImpact;
import java.io.IOException;
import java.io.PrintStream;
import picocli.CommandLine.Option;

/** The options of a change that can remove messages from queues. */
public final class ImpactOptions {
    @Option(names = "--dry-run", description = "Show how many messages would be removed, without changing anything.")
    private boolean isDryRun;

    @Option(
            names = {"-y", "--yes"},
            description =
                    "Do not ask before removing messages. Without a terminal, a change that may remove messages needs this option.")
    private boolean yes;

    public boolean isDryRun() {
        return isDryRun;
    }

    /**
     * Prints the warnings of a change. If it removes messages, the user must pass --yes, or type a name.
     *
     * @throws CliException if there is no terminal, or the user types something else
     */
    public void review(Terminal terminal, ChangeImpact impact, String name) throws IOException {
        PrintStream stream = isDryRun ? terminal.out() : terminal.err();
        if (isDryRun) {
            impact.effects().forEach(effect -> stream.println(Legible.text(effect)));
        }
        impact.warnings().forEach(warning -> stream.println(Legible.text(warning)));
        if (isDryRun && !impact.removesMessages()) {
            stream.println("No waiting message would be removed.");
        }
        if (impact.removesMessages() && !isDryRun && !yes) {
            Confirmation.requireTerminal(terminal, "remove the messages");
            if (!Confirmation.isTyped(terminal, "Type '" + name + "' to continue", name)) {
                throw new CliException(ExitCode.FAILURE, "nothing was changed");
            }
        }
    }
}
