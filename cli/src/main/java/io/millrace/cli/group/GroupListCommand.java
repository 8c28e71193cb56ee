package io.millrace.cli.group;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.GroupSummary;
import io.millrace.client.Groups;
import io.millrace.client.MillraceClient;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "list",
        header = "List consumer groups.",
        footer = {"", "Examples:", "  millrace group list", "  millrace group list -o json | jq -r '.groups[].name'"})
final class GroupListCommand extends ListingCommand {
    @Option(names = "--lag", description = "Show the lag of each group on each of its topics, the largest first.")
    private boolean showsLag;

    private ExitCode printLags(Groups.Lags all) {
        if (isForScripts()) {
            printValue(all);
        } else {
            Table table = new Table("GROUP", "TOPIC", ">LAG", ">OLDEST");
            all.lags()
                    .forEach(one -> table.row(
                            one.group(),
                            one.topic(),
                            Figures.count(one.records()),
                            one.records() == 0 ? "-" : Figures.duration(Duration.ofMillis(one.millis()))));
            print(table);
        }
        all.problems().forEach(this::printError);
        return all.problems().isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        if (showsLag) {
            return printLags(client.groups().lags());
        }
        Groups.Listing listing = client.groups().list();
        if (isForScripts()) {
            printValue(listing);
        } else if (listing.groups().isEmpty() && listing.problems().isEmpty()) {
            printError("No groups found. Create one with 'millrace consume TOPIC --group NAME'.");
        } else if (!listing.groups().isEmpty()) {
            Table table = new Table("GROUP", "STATE", ">MEMBERS", ">PARTITIONS", ">PAUSED");
            for (GroupSummary group : listing.groups()) {
                table.row(
                        group.name(),
                        Words.of(group.state()) + (GroupDescribeCommand.isShare(group) ? " (share)" : ""),
                        group.members(),
                        group.ownedPartitions(),
                        group.pausedPartitions());
            }
            print(table);
        }
        listing.problems().forEach(terminal.err()::println);
        return listing.problems().isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }
}
