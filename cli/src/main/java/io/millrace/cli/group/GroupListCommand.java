package io.millrace.cli.group;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Table;
import io.millrace.client.GroupSummary;
import io.millrace.client.Groups;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        header = "List consumer groups.",
        footer = {"", "Examples:", "  millrace group list", "  millrace group list -o json | jq -r '.groups[].name'"})
final class GroupListCommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        Groups.Listing listing = client.groups().list();
        if (isForScripts()) {
            printValue(listing);
        } else if (listing.groups().isEmpty()) {
            printError("No groups found. Create one with 'millrace consume TOPIC --group NAME'.");
        } else {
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
