package io.millrace.cli.transaction;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.client.MillraceClient;
import io.millrace.client.TransactionAdmin;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        header = "Show a transaction's state and partitions.",
        footer = {"", "Examples:", "  millrace transaction describe billing-1"})
final class TransactionDescribeCommand extends ListingCommand {
    @Parameters(paramLabel = "ID", description = "Transactional ID.")
    private String id = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        TransactionAdmin.Description found = client.transactionAdmin().describe(id);
        if (isForScripts()) {
            printValue(found);
            return ExitCode.OK;
        }
        TransactionAdmin.Summary one = found.transaction();
        print("id          " + one.id());
        print("state       " + Words.of(one.state()));
        print("producer    " + one.producerId() + ", epoch " + one.epoch());
        print("age         " + TransactionNotes.time(one.ageMillis()));
        print("timeout     " + TransactionNotes.time(one.timeoutMillis()));
        print("partitions  "
                + (found.partitions().isEmpty()
                        ? "-"
                        : found.partitions().stream().map(Object::toString).collect(Collectors.joining(", "))));
        return ExitCode.OK;
    }
}
