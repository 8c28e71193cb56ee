package io.millrace.cli.cluster;

import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code cluster add}. */
@Command(
        name = "add",
        header = "Rebalance replicas and leaders onto a new broker.",
        description = {
            "First start the broker with the same cluster.seeds as the others. It joins automatically and"
                    + " accepts clients. This command then moves replicas to it, a few shards at a time, until"
                    + " the brokers are balanced. It also cancels a drain of the broker."
        },
        footer = {"", "Examples:", "  millrace cluster add 4", "  millrace cluster add 4 --wait"})
final class ClusterAddCommand extends ClusterChange {
    @Parameters(paramLabel = "BROKER", description = "Broker ID.")
    private int broker;

    @Override
    protected ExitCode run(MillraceClient client) throws InterruptedException {
        return follow(client, "broker " + broker + " is added", client.admin().addBroker(broker));
    }
}
