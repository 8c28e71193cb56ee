package io.millrace.cli.exchange;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.management.BindingDefinition;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "bindings",
        header = "List bindings.",
        description = "The implicit binding of each queue to the default exchange is not listed.",
        footer = {"", "Examples:", "  millrace exchange bindings", "  millrace exchange bindings events -o json"})
final class ExchangeBindingsCommand extends ListingCommand {
    @Parameters(paramLabel = "EXCHANGE", arity = "0..1", description = "Source exchange. Default: all exchanges.")
    private @Nullable String source;

    @Override
    protected ExitCode run(MillraceClient client) {
        if (source != null) {
            var unused = client.exchanges().describe(source); // fails if the exchange does not exist
        }
        List<BindingDefinition> bindings = source == null
                ? client.exchanges().bindings()
                : client.exchanges().bindings(source);
        if (isForScripts()) {
            printValue(bindings);
            return ExitCode.OK;
        }
        Table table = new Table("SOURCE", "DESTINATION", "KIND", "KEY", "ARGUMENTS");
        for (BindingDefinition binding : bindings) {
            table.row(
                    binding.source(),
                    binding.destination(),
                    binding.isToQueue() ? "queue" : "exchange",
                    binding.routingKey(),
                    Words.json(binding.arguments()));
        }
        print(table);
        return ExitCode.OK;
    }
}
