package io.millrace.cli.group;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.Confirmation;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        header = "Permanently delete a group and its committed offsets.",
        footer = {"", "Examples:", "  millrace group delete billing", "  millrace group delete billing --yes --force"})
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

    @Override
    protected void check() {
        if (!yes) {
            Confirmation.requireTerminal(terminal, "delete the group and its committed offsets");
        }
    }

    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        if (!yes) {
            String prompt = "Type the group name to permanently delete its committed offsets";
            if (!Confirmation.isTyped(terminal, prompt, name)) {
                printError("Nothing was deleted.");
                return ExitCode.FAILURE;
            }
        }
        client.groups().delete(name, force);
        print("deleted group " + name);
        return ExitCode.OK;
    }
}
