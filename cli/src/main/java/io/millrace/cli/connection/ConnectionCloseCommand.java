package io.millrace.cli.connection;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "close",
        header = "Close a connection.",
        description =
                "The unacked messages of an AMQP client are requeued, and its exclusive queues are deleted. The client can"
                        + " reconnect. Only administrators can close the connections of other users.",
        footer = {"", "Example:", "  millrace client close ID --reason 'stuck worker'"})
final class ConnectionCloseCommand extends ClientCommand {
    @Parameters(paramLabel = "ID", description = "Connection ID, from 'millrace client list'.")
    private String id = "";

    @Option(names = "--reason", paramLabel = "TEXT", description = "Reason to log, and to send to an AMQP client.")
    private String reason = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        client.clientConnections().close(id, reason);
        print("closing connection " + id);
        return ExitCode.OK;
    }
}
