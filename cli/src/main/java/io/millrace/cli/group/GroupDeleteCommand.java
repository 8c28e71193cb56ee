package io.millrace.cli.group;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.Confirmation;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        header = "Permanently delete a group and its committed offsets, or its offsets on one topic.",
        footer = {
            "",
            "Examples:",
            "  millrace group delete billing",
            "  millrace group delete billing --topic refunds",
            "  millrace group delete billing --yes --force"
        })
final class GroupDeleteCommand extends ClientCommand {
    @Parameters(paramLabel = "GROUP", description = "Group name.")
    private String name = "";

    @Option(
            names = {"-y", "--yes"},
            description = "Do not prompt for confirmation. Required if there is no terminal.")
    private boolean yes;

    @Option(
            names = "--force",
            description = "Delete the group even if it has active members. They are removed from the group.")
    private boolean force;

    @Option(
            names = "--topic",
            paramLabel = "TOPIC",
            description = "Delete only the offsets on this topic, which no member may be reading.")
    private @Nullable String topic;

    @Override
    protected void check() {
        rejectIf(topic != null && force, "--force cannot be used with --topic; stop the members that read the topic");
        if (!yes) {
            Confirmation.requireTerminal(
                    terminal, topic == null ? "delete the group and its committed offsets" : "delete the offsets");
        }
    }

    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        if (!yes) {
            String prompt = "Type the group name to permanently delete its committed offsets"
                    + (topic == null ? "" : " on " + topic);
            if (!Confirmation.isTyped(terminal, prompt, name)) {
                printError("Nothing was deleted.");
                return ExitCode.FAILURE;
            }
        }
        if (topic == null) {
            client.groups().delete(name, force);
            print("deleted group " + name);
        } else {
            client.groups().deleteOffsets(name, topic);
            print("deleted the offsets of group " + name + " on topic " + topic);
        }
        return ExitCode.OK;
    }
}
