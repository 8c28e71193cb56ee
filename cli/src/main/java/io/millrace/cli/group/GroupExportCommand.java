package io.millrace.cli.group;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.output.RecordJson;
import io.millrace.client.GroupDescription;
import io.millrace.client.MillraceClient;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "export",
        header = "Export a group's committed offsets.",
        description =
                "Prints the offsets as JSON for 'millrace group import'. A partition without a commit has the offset from which its lag is counted. Records that were processed out of order beyond them are delivered again after an import.",
        footer = {"", "Example:", "  millrace group export billing > billing.json"})
final class GroupExportCommand extends ClientCommand {
    @Parameters(paramLabel = "GROUP", description = "Group name.")
    private String name = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        List<SavedPositions.Saved> positions = new ArrayList<>();
        GroupDescription group = client.groups().describe(name);
        for (GroupDescription.Partition each : group.partitions()) {
            if (!each.problem().isEmpty()) {
                throw new CliException(
                        ExitCode.UNAVAILABLE,
                        "the group's offset for " + each.topicPartition() + " is currently unavailable: "
                                + each.problem());
            }
            if (!GroupDescribeCommand.isShare(group.group())) {
                positions.add(new SavedPositions.Saved(
                        each.topicPartition().topic(), each.topicPartition().partition(), each.position()));
            }
        }
        print(RecordJson.of(new SavedPositions(name, positions)));
        return ExitCode.OK;
    }
}
