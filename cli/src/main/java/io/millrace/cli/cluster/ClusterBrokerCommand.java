package io.millrace.cli.cluster;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.management.BrokerDetails;
import io.millrace.management.ClientConnection;
import java.time.Instant;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "broker",
        header = "Show the version, listeners and settings of a broker.",
        description = "The settings require the describe_configs permission on the cluster.",
        footer = {"", "Examples:", "  millrace cluster broker 1", "  millrace cluster broker 2 -o json"})
final class ClusterBrokerCommand extends ListingCommand {
    @Parameters(paramLabel = "ID", description = "Broker ID.")
    private int id;

    @Override
    protected ExitCode run(MillraceClient client) {
        BrokerDetails broker = client.admin().describeBroker(id);
        if (isForScripts()) {
            printValue(broker);
            return ExitCode.OK;
        }
        print("broker  " + broker.id());
        print("version " + broker.version());
        print("started " + Instant.ofEpochMilli(broker.startedMillis()));
        print("secured " + Words.of(broker.isSecured()));
        Table listeners = new Table("LISTENER", "ADDRESS", "SETTING");
        for (BrokerDetails.Listener one : broker.listeners()) {
            listeners.row(
                    one.name(),
                    one.port() == 0 ? "disabled" : new ClientConnection.Address(one.host(), one.port()),
                    one.setting());
        }
        print("");
        print(listeners);
        if (!broker.settings().isEmpty()) {
            Table settings = new Table("SETTING", "SOURCE", "VALUE");
            broker.settings().forEach(one -> settings.row(one.key(), one.source(), Words.orDash(one.value())));
            print("");
            print(settings);
        }
        return ExitCode.OK;
    }
}
