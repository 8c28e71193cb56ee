package io.millrace.cli.cluster;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code cluster remove}. */
@Command(
        name = "remove",
        header = "Remove a broker from the cluster.",
        description = "Fails if the broker still has replicas; drain it first. The broker is then rejected until"
                + " `cluster add` readmits it.",
        footer = {"", "Examples:", "  millrace cluster remove 2"})
final class ClusterRemoveCommand extends ClientCommand {
    @Parameters(paramLabel = "BROKER", description = "Broker ID.")
    private int broker;

    @Override
    protected ExitCode run(MillraceClient client) {
        client.admin().removeBroker(broker);
        print("removed broker " + broker);
        return ExitCode.OK;
    }
}
