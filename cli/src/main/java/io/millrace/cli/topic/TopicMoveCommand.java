package io.millrace.cli.topic;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.output.Figures;
import io.millrace.client.MillraceClient;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "move",
        header = "Move a topic's partitions to another shard.",
        description =
                "Colocated partitions of other topics move too. The command waits until the records are copied; 'millrace cluster status' shows the progress."
                        + " Clients see a change of leader. The balancer may move the partitions again, unless you exclude the topic with 'millrace topic alter TOPIC --balance off'.",
        footer = {
            "",
            "Examples:",
            "  millrace topic move flights --to-shard 2",
            "  millrace topic move flights -p 0 -p 3 --to-shard 1"
        })
final class TopicMoveCommand extends ClientCommand {
    @Parameters(paramLabel = "TOPIC", description = "Topic name.")
    private String name = "";

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "N",
            split = ",",
            description = "Comma-separated list of partitions to move. Default: all.")
    private Set<Integer> partitions = new TreeSet<>();

    @Option(names = "--to-shard", required = true, paramLabel = "SHARD", description = "ID of the target shard.")
    private int shard;

    @Override
    protected void check() {
        rejectIf(shard < 1, "--to-shard must be the ID of a data shard, which is 1 or higher");
        rejectIf(partitions.stream().anyMatch(number -> number < 0), "--partition must not be negative");
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        client.admin().balancing().moveTopic(name, partitions, shard);
        print("moved " + (partitions.isEmpty() ? "" : Figures.count(partitions.size(), "partition") + " of ") + "topic "
                + name + " to shard " + shard);
        return ExitCode.OK;
    }
}
