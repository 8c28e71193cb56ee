package io.millrace.cli.group;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.output.Figures;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "pause",
        header = "Pause consumption for a group, or for some of its partitions.",
        description = "Members finish the records that they are processing. The partitions stay paused, even"
                + " across restarts, until you run 'millrace group resume'. Groups of Kafka clients cannot"
                + " be paused.",
        footer = {
            "",
            "Examples:",
            "  millrace group pause billing",
            "  millrace group pause billing --topic orders --partitions 3"
        })
final class GroupPauseCommand extends ClientCommand {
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
        int paused = client.groups().pause(name, scope.scope());
        print("group " + name + ": " + Figures.count(paused, "partition") + " paused");
        return ExitCode.OK;
    }
}
