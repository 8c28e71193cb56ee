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
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "bindings",
        header = "List bindings.",
        description = "The implicit binding of each queue to the default exchange is not listed.",
        footer = {"", "Examples:", "  millrace exchange bindings", "  millrace exchange bindings events -o json"})
final class ExchangeBindingsCommand extends ListingCommand {
    @Parameters(paramLabel = "EXCHANGE", arity = "0..1", description = "Source exchange. Default: all exchanges.")
    private @Nullable String source;

    @Option(names = "--queue", paramLabel = "NAME", description = "List only the bindings to this queue.")
    private @Nullable String queue;

    @Override
    protected void check() {
        rejectIf(source != null && queue != null, "specify an exchange or --queue, not both");
    }

    private List<BindingDefinition> bindings(MillraceClient client) {
        if (queue != null) {
            var _ = client.amqpQueues().describe(queue); // fails if the queue does not exist
            return client.exchanges().bindingsTo(queue);
        }
        if (source != null) {
            var _ = client.exchanges().describe(source); // fails if the exchange does not exist
            return client.exchanges().bindings(source);
        }
        return client.exchanges().bindings();
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        List<BindingDefinition> bindings = bindings(client);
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
