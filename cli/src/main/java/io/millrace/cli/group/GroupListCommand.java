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
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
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
                            text(List.of(one)),
                            one.records() == 0 ? "-" : Figures.duration(Duration.ofMillis(one.millis()))));
            print(table);
        }
        all.problems().forEach(this::printError);
        return all.problems().isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }

    /** Returns the sum of some lags, or a dash if there are none. */
    private static String text(List<Groups.Lag> lags) {
        return lags.isEmpty()
                ? "-"
                : Figures.count(lags.stream().mapToLong(Groups.Lag::records).sum())
                        + (lags.stream().anyMatch(Groups.Lag::outOfRange) ? " (out of range)" : "");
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
            Table table = new Table("GROUP", "STATE", ">MEMBERS", ">PARTITIONS", ">PAUSED", ">LAG");
            Map<String, List<Groups.Lag>> lags =
                    client.groups().lags().lags().stream().collect(Collectors.groupingBy(Groups.Lag::group));
            for (GroupSummary group : listing.groups()) {
                List<Groups.Lag> its = lags.getOrDefault(group.name(), List.of());
                table.row(
                        group.name(),
                        Words.of(group.state()) + (GroupDescribeCommand.isShare(group) ? " (share)" : ""),
                        group.members(),
                        Math.max(
                                group.ownedPartitions(),
                                its.stream().mapToInt(Groups.Lag::partitions).sum()),
                        group.pausedPartitions(),
                        text(its));
            }
            print(table);
        }
        listing.problems().forEach(terminal.err()::println);
        return listing.problems().isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }
}
