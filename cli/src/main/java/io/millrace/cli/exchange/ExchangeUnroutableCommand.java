package io.millrace.cli.exchange;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.management.UnroutableCount;
import java.time.Instant;
import picocli.CommandLine.Command;

@Command(
        name = "unroutable",
        header = "Count the published messages and dead letters that reached no queue.",
        description = "Each broker counts from its start. Exits with 4 if a broker does not respond.",
        footer = {"", "Example:", "  millrace exchange unroutable"})
final class ExchangeUnroutableCommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        UnroutableCount.Listing listing = client.exchanges().unroutable();
        if (isForScripts()) {
            printValue(listing.exchanges());
        } else {
            Table table = new Table("EXCHANGE", ">MESSAGES", ">DEAD LETTERS", "LAST", "LAST KEY");
            for (UnroutableCount one : listing.exchanges()) {
                table.row(
                        Words.exchange(one.exchange()),
                        Figures.count(one.messages()),
                        Figures.count(one.deadLetters()),
                        Instant.ofEpochMilli(one.lastMillis()),
                        one.lastRoutingKey());
            }
            print(table);
        }
        return requireComplete(listing.missingBrokers());
    }
}
