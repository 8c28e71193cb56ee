package io.millrace.cli.transaction;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.client.TransactionAdmin;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "list",
        header = "List open transactions.",
        footer = {"", "Examples:", "  millrace transaction list", "  millrace transaction list --topic orders -o json"})
final class TransactionListCommand extends ListingCommand {
    @Option(
            names = "--topic",
            paramLabel = "NAME",
            description = "List only transactions that include this topic. Can be repeated.")
    private List<String> topics = new ArrayList<>();

    @Override
    protected ExitCode run(MillraceClient client) {
        TransactionAdmin.Listing listing = client.transactionAdmin().list(topics);
        if (isForScripts()) {
            printValue(listing);
        } else if (listing.transactions().isEmpty() && listing.problems().isEmpty()) {
            printError("No open transactions found.");
        } else if (!listing.transactions().isEmpty()) {
            Table table = new Table("ID", "STATE", ">AGE", ">TIMEOUT", ">PARTITIONS");
            for (TransactionAdmin.Summary one : listing.transactions()) {
                table.row(
                        one.id(),
                        Words.of(one.state()),
                        TransactionNotes.time(one.ageMillis()),
                        TransactionNotes.time(one.timeoutMillis()),
                        one.partitions());
            }
            print(table);
        }
        listing.problems().forEach(terminal.err()::println);
        return listing.problems().isEmpty() ? ExitCode.OK : ExitCode.FAILURE;
    }
}
