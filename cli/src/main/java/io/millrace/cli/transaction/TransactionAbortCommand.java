package io.millrace.cli.transaction;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "abort",
        header = "Abort an open transaction.",
        description =
                "Discards its records, offsets and acks. A transaction whose commit is decided cannot be aborted.",
        footer = {"", "Examples:", "  millrace transaction abort billing-1"})
final class TransactionAbortCommand extends ClientCommand {
    @Parameters(paramLabel = "ID", description = "Transactional ID.")
    private String id = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        client.transactionAdmin().abort(id);
        print("aborted transaction " + id);
        return ExitCode.OK;
    }
}
