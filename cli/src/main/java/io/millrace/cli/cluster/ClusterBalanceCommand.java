package io.millrace.cli.cluster;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.OnOff;
import io.millrace.cli.command.Words;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.BalanceDescription;
import io.millrace.client.admin.Balancing;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code cluster balance}. */
@Command(
        name = "balance",
        header = "Show the load of the shards, or switch the balancer on or off.",
        description =
                "The balancer adds and removes shards as brokers join and leave, and moves partitions from busy shards to others."
                        + " Switching it off also cancels all open reassignments.",
        footer = {"", "Examples:", "  millrace cluster balance", "  millrace cluster balance off"})
final class ClusterBalanceCommand extends ListingCommand {
    @Parameters(arity = "0..1", paramLabel = "on|off", description = "New state of the balancer.")
    private @Nullable OnOff state;

    @Override
    protected ExitCode run(MillraceClient client) {
        Balancing balancing = client.admin().balancing();
        if (state != null) {
            balancing.setEnabled(state == OnOff.ON);
        }
        if (isForScripts()) {
            printValue(balancing.describe());
        } else if (state != null) {
            print("the balancer is " + Words.of(state));
        } else {
            BalanceDescription balance = balancing.describe();
            new BalanceReport(balance).print(this::print, this::print);
            balance.cancellations().forEach(line -> print("  " + line));
        }
        return ExitCode.OK;
    }
}
