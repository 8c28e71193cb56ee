package io.millrace.cli.group;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.output.Figures;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "resume",
        header = "Resume consumption for a paused group.",
        footer = {
            "",
            "Examples:",
            "  millrace group resume billing",
            "  millrace group resume billing --topic orders --partitions 3"
        })
final class GroupResumeCommand extends ClientCommand {
    @Parameters(paramLabel = "GROUP", description = "Group name.")
    private String name = "";

    @Mixin
    private GroupScopeOptions scope = new GroupScopeOptions();

    @Override
    protected void check() {
        reject(scope.problem());
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        int paused = client.groups().resume(name, scope.scope());
        print("group " + name + ": " + Figures.count(paused, "partition") + " still paused");
        return ExitCode.OK;
    }
}
