package io.millrace.cli.connection;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.management.ClientConnection;
import io.millrace.management.ConnectionListing;
import io.millrace.management.QueueStatistics;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "list",
        header = "List connections.",
        description =
                "Listing other users' connections requires the monitor permission. Exits with 4 if a broker does not"
                        + " respond.",
        footer = {"", "Examples:", "  millrace client list", "  millrace client list --queue jobs -o json"})
final class ConnectionListCommand extends ListingCommand {
    @Option(
            names = "--queue",
            paramLabel = "NAME",
            description = "List only AMQP connections that consume from this queue.")
    private @Nullable String queue;

    @Option(names = "--protocol", paramLabel = "NAME", description = "List only connections of grpc, kafka or amqp.")
    private @Nullable Protocol protocol;

    enum Protocol {
        GRPC(ClientConnection.GRPC),
        KAFKA(ClientConnection.KAFKA),
        AMQP(ClientConnection.AMQP);

        private final String text;

        Protocol(String text) {
            this.text = text;
        }
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        ConnectionListing listing = client.clientConnections().list();
        String namespace = client.config().namespace();
        List<ClientConnection> selected = listing.connections().stream()
                .filter(one -> namespace.isEmpty() || one.namespace().equals(namespace))
                .filter(one -> protocol == null || one.protocol().equals(protocol.text))
                .filter(one -> queue == null
                        || consumers(one).anyMatch(consumer -> consumer.queue().equals(queue)))
                .toList();
        if (isForScripts()) {
            printValue(selected);
        } else {
            print(table(selected));
        }
        return requireComplete(listing.missingBrokers());
    }

    private static Stream<ClientConnection.Consumer> consumers(ClientConnection one) {
        return one.channels().stream().flatMap(channel -> channel.consumers().stream());
    }

    private static Table table(List<ClientConnection> connections) {
        Table table = new Table(
                "ID",
                ">BROKER",
                "PROTOCOL",
                "TLS",
                "ADDRESS",
                "USER",
                "NAMESPACE",
                ">IN",
                ">OUT",
                ">UNACKED",
                "NAME",
                "LIBRARY");
        for (ClientConnection one : connections) {
            long unacked = one.channels().stream()
                    .mapToLong(ClientConnection.Channel::unacked)
                    .sum();

            table.row(
                    one.id(),
                    one.broker(),
                    one.protocol(),
                    Words.of(one.isTls()),
                    one.peer(),
                    Words.orDash(one.user()),
                    one.namespace(),
                    one.isBlocked() ? "blocked" : rate(one.receivedBytes()),
                    rate(one.sentBytes()),
                    one.channels().isEmpty() ? "-" : Figures.count(unacked),
                    Words.orDash(one.clientName()),
                    Words.orDash(one.library()));
        }
        return table;
    }

    static String rate(QueueStatistics.Rate bytes) {
        return Figures.bytes(Math.round(bytes.perSecond())) + "/s";
    }
}
