package io.millrace.cli.connection;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.management.ClientConnection;
import io.millrace.management.ConnectionListing;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "list",
        header = "List connections.",
        description = "Shows those of other users if you may monitor the cluster. Exits with 4 if a broker does not"
                + " respond.",
        footer = {"", "Examples:", "  millrace client list", "  millrace client list --queue jobs -o json"})
final class ConnectionListCommand extends ListingCommand {
    @Option(names = "--queue", paramLabel = "NAME", description = "List only connections that consume from this queue.")
    private @Nullable String queue;

    @Override
    protected ExitCode run(MillraceClient client) {
        ConnectionListing listing = client.clientConnections().list();
        String namespace = client.config().namespace();
        List<ClientConnection> selected = listing.connections().stream()
                .filter(one -> namespace.isEmpty() || one.namespace().equals(namespace))
                .filter(one -> queue == null
                        || consumers(one).anyMatch(consumer -> consumer.queue().equals(queue)))
                .toList();
        if (isForScripts()) {
            printValue(selected);
        } else {
            print(table(selected));
        }
        if (!listing.missingBrokers().isEmpty()) {
            throw new CliException(
                    ExitCode.UNAVAILABLE,
                    "the list is incomplete, because the brokers " + listing.missingBrokers()
                            + " did not respond; see 'millrace cluster status'");
        }
        return ExitCode.OK;
    }

    private static Stream<ClientConnection.Consumer> consumers(ClientConnection one) {
        return one.channels().stream().flatMap(channel -> channel.consumers().stream());
    }

    private static Table table(List<ClientConnection> connections) {
        Table table = new Table(
                "ID",
                ">BROKER",
                "ADDRESS",
                "USER",
                "NAMESPACE",
                "BLOCKED",
                ">CHANNELS",
                ">CONSUMERS",
                ">UNACKED",
                "NAME");
        for (ClientConnection one : connections) {
            long unacked = one.channels().stream()
                    .mapToLong(ClientConnection.Channel::unacked)
                    .sum();
            String product = one.properties().getOrDefault("product", "-");
            table.row(
                    one.id(),
                    one.broker(),
                    one.peer(),
                    one.user().isEmpty() ? "-" : one.user(),
                    one.namespace(),
                    Words.of(one.isBlocked()),
                    one.channels().size(),
                    consumers(one).count(),
                    Figures.count(unacked),
                    one.properties().getOrDefault("connection_name", product));
        }
        return table;
    }
}
