package io.millrace.cli.connection;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Legible;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.management.ClientConnection;
import io.millrace.management.QueueStatistics;
import java.time.Instant;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        header = "Show a connection with its channels and consumers.",
        footer = {"", "Example:", "  millrace client describe ID"})
final class ConnectionDescribeCommand extends ListingCommand {
    @Parameters(paramLabel = "ID", description = "Connection ID, from 'millrace client list'.")
    private String id = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        ClientConnection found = client.clientConnections().describe(id);
        if (isForScripts()) {
            printValue(found);
            return ExitCode.OK;
        }
        print("connection " + found.name() + " (broker " + found.broker() + ")");
        print("protocol   " + found.protocol() + (found.isTls() ? " over TLS" : ""));
        print("name       " + Words.orDash(Legible.text(found.clientName())));
        print("library    " + Words.orDash(Legible.text(found.library())));
        print("user       " + (found.user().isEmpty() ? "-" : Legible.text(found.user())));
        print("namespace  " + found.namespace());
        print("since      " + Instant.ofEpochMilli(found.connectedMillis()));
        print("received   " + traffic(found.receivedBytes()));
        print("sent       " + traffic(found.sentBytes()));
        if (found.protocol().equals(ClientConnection.AMQP)) {
            printSession(found);
        }
        return ExitCode.OK;
    }

    private static String traffic(QueueStatistics.Rate bytes) {
        return Figures.bytes(bytes.total()) + " (" + ConnectionListCommand.rate(bytes) + ")";
    }

    private void printSession(ClientConnection found) {
        print("heartbeat  " + (found.heartbeatSeconds() == 0 ? "off" : found.heartbeatSeconds() + " s"));
        print("blocked    " + Words.of(found.isBlocked()));
        print("properties " + Legible.text(Words.of(found.properties())));
        Table channels =
                new Table(">CHANNEL", ">GLOBAL PREFETCH", ">UNACKED", ">UNCONFIRMED", "CONFIRMS", "TRANSACTIONS");
        Table consumers = new Table(">CHANNEL", "CONSUMER", "QUEUE", ">PREFETCH", ">PRIORITY", "ACKS", "EXCLUSIVE");
        for (ClientConnection.Channel channel : found.channels()) {
            channels.row(
                    channel.number(),
                    limit(channel.globalPrefetch()),
                    Figures.count(channel.unacked()),
                    Figures.count(channel.unconfirmed()),
                    Words.of(channel.isConfirming()),
                    Words.of(channel.isTransactional()));
            for (ClientConnection.Consumer consumer : channel.consumers()) {
                consumers.row(
                        channel.number(),
                        consumer.tag(),
                        consumer.queue(),
                        limit(consumer.prefetch()),
                        consumer.priority(),
                        Words.of(consumer.isAckRequired()),
                        Words.of(consumer.isExclusive()));
            }
        }
        print("");
        print(channels);
        print("");
        print(consumers);
    }

    private static String limit(int prefetch) {
        return prefetch == 0 ? "unlimited" : Figures.count(prefetch);
    }
}
