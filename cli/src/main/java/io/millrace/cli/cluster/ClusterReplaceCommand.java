package io.millrace.cli.cluster;

import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.ClusterDescription;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code cluster replace}. */
@Command(
        name = "replace",
        header = "Move all replicas of a running or failed broker to another broker.",
        description = {"When the replicas have been moved, you can remove the old broker."},
        footer = {"", "Examples:", "  millrace cluster replace 3 4 --wait"})
final class ClusterReplaceCommand extends ClusterChange {
    @Parameters(paramLabel = "BROKER", description = "ID of the broker to replace.")
    private int broker;

    @Parameters(
            paramLabel = "NEW",
            description = "ID of the replacement broker, which must have joined the cluster and be running.")
    private int successor;

    private final DrainGoal goal = new DrainGoal();

    @Override
    protected ExitCode run(MillraceClient client) throws InterruptedException {
        return follow(
                client,
                "replacing broker " + broker + " by broker " + successor,
                client.admin().replaceBroker(broker, successor));
    }

    @Override
    protected Optional<String> unreached(ClusterDescription cluster) {
        return goal.unreached(cluster, broker);
    }
}
