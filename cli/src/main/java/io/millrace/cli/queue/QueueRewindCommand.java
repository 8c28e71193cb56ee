package io.millrace.cli.queue;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.RewindOptions;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueRewind;
import io.millrace.client.Queues;
import java.util.List;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "rewind",
        header = "Replay a queue from an offset or a time.",
        description =
                "Workers can keep running during the rewind. Messages that are in progress, waiting or dead are not affected. Use '--to end' to cancel a rewind that is in progress.",
        footer = {
            "",
            "Examples:",
            "  millrace queue rewind emails --back 1h --dry-run",
            "  millrace queue rewind emails --to time:2026-01-31T12:00Z"
        })
final class QueueRewindCommand extends ListingCommand {
    @Parameters(paramLabel = "QUEUE", description = "Queue name.")
    private String name = "";

    @Option(
            names = "--partition",
            paramLabel = "N",
            description = "Rewind only this partition. An offset requires it if there are several.")
    private @Nullable Integer partition;

    @Mixin
    private RewindOptions options = new RewindOptions();

    @Override
    protected void check() {
        reject(options.problem());
        rejectIf(partition != null && options.apply(place -> false, back -> true), "--partition requires --to");
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        List<QueueRewind> partitions = rewind(client.queues());
        if (isForScripts()) {
            printValue(partitions);
            return ExitCode.OK;
        }
        Table table = new Table(">PARTITION", ">FROM", ">TO", options.isDryRun() ? ">WOULD REPLAY" : ">TO REPLAY");
        for (QueueRewind one : partitions) {
            long most = one.to() - one.from() - one.skipped();
            table.row(
                    one.partition(),
                    Figures.count(one.from()),
                    Figures.count(one.to()),
                    most == 0 ? "none" : "up to " + Figures.count(most));
        }
        print(table);
        return ExitCode.OK;
    }

    private List<QueueRewind> rewind(Queues queues) {
        OptionalInt selected = partition == null ? OptionalInt.empty() : OptionalInt.of(partition);
        return options.apply(
                place -> queues.rewind(name, selected, place, options.isDryRun()),
                back -> queues.rewind(name, back, options.isDryRun()));
    }
}
