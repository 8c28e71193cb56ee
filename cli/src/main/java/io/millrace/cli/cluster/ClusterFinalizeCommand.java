package io.millrace.cli.cluster;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.ClusterDescription;
import java.util.List;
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
        ClusterDescription cluster = client.admin().describeCluster();
        int before = cluster.formats();
        int now = client.admin().finalizeFormats();
        checkComplete(cluster.brokers(), now);
        print(
                now > before
                        ? "finalized the upgrade: the cluster writes formats " + now + " (previously " + before + ")"
                        : "there is nothing to finalize: the cluster writes formats " + now
                                + ", the newest that all brokers support");
        BalanceReport.query(client).ifPresent(report -> report.printExclusions(this::printError));
        return ExitCode.OK;
    }

    /** Fails if only some brokers are upgraded. A broker of 0.5 answers that with success, and with the old formats. */
    static void checkComplete(List<ClusterDescription.Broker> brokers, int formats) {
        if (brokers.stream().anyMatch(broker -> broker.formats() > formats)) {
            List<Integer> older = brokers.stream()
                    .filter(broker -> broker.formats() == formats)
                    .map(ClusterDescription.Broker::id)
                    .toList();
            throw new CliException(
                    ExitCode.REFUSED,
                    "the upgrade is not finalized, because the brokers " + older + " support only formats " + formats
                            + ". Upgrade them, and finalize again.");
        }
    }
}
