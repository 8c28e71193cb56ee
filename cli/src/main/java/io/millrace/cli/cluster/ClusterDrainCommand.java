package io.millrace.cli.cluster;

import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.ClusterDescription;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code cluster drain}. */
@Command(
        name = "drain",
        header = "Move all replicas and leaders off a broker.",
        description = {"The broker continues to accept clients. When it is drained, you can stop and remove it."},
        footer = {"", "Examples:", "  millrace cluster drain 2 --wait"})
final class ClusterDrainCommand extends ClusterChange {
    @Parameters(paramLabel = "BROKER", description = "Broker ID.")
    private int broker;

    private final DrainGoal goal = new DrainGoal();

    @Override
    protected ExitCode run(MillraceClient client) throws InterruptedException {
        return follow(client, "draining broker " + broker, client.admin().drainBroker(broker));
    }

    @Override
    protected Optional<String> unreached(ClusterDescription cluster) {
        return goal.unreached(cluster, broker);
    }
}
