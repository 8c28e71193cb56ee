package io.millrace.cli.queue;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.QueueInspector;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command that selects dead messages, and prints their numbers by reason. */
abstract class DeadMessageCommand extends ListingCommand {
    @Parameters(paramLabel = "QUEUE", description = "Queue name.")
    protected String name = "";

    @Mixin
    private DeadMessageOptions selected = new DeadMessageOptions();

    @Option(names = "--dry-run", description = "Show the affected messages without changing anything.")
    protected boolean dryRun;

    /** Applies an action to the messages of its plan, and not to those that have arrived since. */
    protected final QueueInspector.Outcome resolve(
            QueueInspector queue,
            QueueInspector.Action action,
            QueueInspector.Selection which,
            QueueInspector.Outcome planned) {
        if (dryRun || planned.groups().isEmpty()) {
            return planned;
        }
        // A broker of an older release reports no ranges.
        return queue.resolve(
                action,
                planned.ranges().isEmpty()
                        ? which
                        : new QueueInspector.Selection(planned.ranges(), which.reason(), which.source()));
    }

    /** @param effect ends the sentence that begins with the number of messages */
    protected final ExitCode report(QueueInspector.Outcome outcome, String effect) {
        if (isForScripts()) {
            printValue(outcome);
        } else {
            if (!outcome.groups().isEmpty()) {
                Table table = new Table(">MESSAGES", "SOURCE", "REASON");
                outcome.groups()
                        .forEach(one -> table.row(
                                Figures.count(one.messages()),
                                one.source(),
                                one.problem().isEmpty()
                                        ? one.reason()
                                        : (one.reason() + " (skipped: " + one.problem() + ")").strip()));
                print(table);
            }
            print("queue " + name + ": " + Figures.count(outcome.messages(), "dead message") + effect
                    + (outcome.skipped() == 0 ? "" : ", " + Figures.count(outcome.skipped()) + " skipped"));
        }
        return outcome.skipped() == 0 ? ExitCode.OK : ExitCode.FAILURE;
    }

    protected final String effect(String participle) {
        return (dryRun ? " would be " : " ") + participle;
    }

    protected final QueueInspector.Selection selection(@Nullable String source) {
        return selected.selection(source);
    }
}
