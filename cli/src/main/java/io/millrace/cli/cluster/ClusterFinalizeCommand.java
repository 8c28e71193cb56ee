package io.millrace.cli.cluster;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;

/** {@code cluster finalize}. */
@Command(
        name = "finalize",
        header = "Finalize an upgrade and enable the new data formats.",
        description = "Until you finalize, any broker can be rolled back to the previous release. Afterwards,"
                + " the cluster writes the newest formats that all its brokers support, and rejects"
                + " brokers that do not support them.",
        footer = {"", "Examples:", "  millrace cluster finalize"})
final class ClusterFinalizeCommand extends ClientCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        int before = client.admin().describeCluster().formats();
        int now = client.admin().finalizeFormats();
        print(
                now > before
                        ? "finalized the upgrade: the cluster writes formats " + now + " (previously " + before + ")"
                        : "there is nothing to finalize: the cluster writes formats " + now
                                + ", the newest that all brokers support");
        BalanceReport.query(client).ifPresent(report -> report.printExclusions(this::printError));
        return ExitCode.OK;
    }
}
