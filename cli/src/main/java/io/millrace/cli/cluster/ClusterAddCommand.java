package io.millrace.cli.cluster;

import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.RetriableException;
import io.millrace.client.admin.BalanceDescription;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code cluster add}. */
@Command(
        name = "add",
        header = "Rebalance onto a new broker now, or readmit a removed one.",
        description = {
            "First start the broker with the same cluster.seeds as the others. It joins automatically, and"
                    + " gets its share of the load after a few minutes, or at once with this command. The command also"
                    + " cancels a drain. For a removed broker, run it before you start the broker."
        },
        footer = {"", "Examples:", "  millrace cluster add 4", "  millrace cluster add 4 --wait"})
final class ClusterAddCommand extends ClusterChange {
    @Parameters(paramLabel = "BROKER", description = "Broker ID.")
    private int broker;

    @Override
    protected ExitCode run(MillraceClient client) throws InterruptedException {
        return follow(client, "adding broker " + broker, client.admin().addBroker(broker));
    }

    @Override
    protected Optional<String> furtherWork(MillraceClient client) {
        try {
            BalanceDescription balance = client.admin().balancing().describe();
            return balance.working() ? Optional.of(new BalanceReport(balance).progress()) : Optional.empty();
        } catch (RetriableException e) {
            throw e; // the balancer may still be working
        } catch (MillraceException e) {
            return Optional.empty(); // the cluster has no balancer yet, or the user may not query it
        }
    }
}
