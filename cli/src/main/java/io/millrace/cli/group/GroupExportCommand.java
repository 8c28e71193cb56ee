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
                "Prints the offsets as JSON for 'millrace group import'. Only the committed offsets are exported, so records that were processed out of order beyond them are delivered again after an import.",
        footer = {"", "Example:", "  millrace group export billing > billing.json"})
final class GroupExportCommand extends ClientCommand {
    @Parameters(paramLabel = "GROUP", description = "Group name.")
    private String name = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        List<SavedPositions.Saved> positions = new ArrayList<>();
        for (GroupDescription.Partition each : client.groups().describe(name).partitions()) {
            if (!each.problem().isEmpty()) {
                throw new CliException(
                        ExitCode.UNAVAILABLE,
                        "the group's offset for " + each.topicPartition() + " is currently unavailable: "
                                + each.problem());
            }
            if (each.changedAt() != null) {
                positions.add(new SavedPositions.Saved(
                        each.topicPartition().topic(), each.topicPartition().partition(), each.position()));
            }
        }
        print(RecordJson.of(new SavedPositions(name, positions)));
        return ExitCode.OK;
    }
}
