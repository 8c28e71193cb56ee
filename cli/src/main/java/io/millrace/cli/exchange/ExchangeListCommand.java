package io.millrace.cli.exchange;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.management.ExchangeDefinition;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        header = "List exchanges.",
        footer = {"", "Examples:", "  millrace exchange list", "  millrace exchange list --namespace shop -o json"})
final class ExchangeListCommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        List<ExchangeDefinition> exchanges = client.exchanges().list();
        if (isForScripts()) {
            printValue(exchanges);
            return ExitCode.OK;
        }
        Table table = new Table("EXCHANGE", "TYPE", "DURABLE", "AUTO-DELETE", "INTERNAL", "ARGUMENTS");
        for (ExchangeDefinition exchange : exchanges) {
            table.row(
                    Words.exchange(exchange.name()),
                    exchange.type(),
                    Words.of(exchange.durable()),
                    Words.of(exchange.autoDelete()),
                    Words.of(exchange.internal()),
                    Words.json(exchange.arguments()));
        }
        print(table);
        return ExitCode.OK;
    }
}
