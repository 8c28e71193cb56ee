package io.millrace.cli.exchange;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.JsonObject;
import io.millrace.management.BindingDefinition;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** A command that names one binding. */
abstract class BindingChange extends ClientCommand {
    @Parameters(paramLabel = "EXCHANGE", description = "Source exchange.")
    private String source = "";

    @Option(names = "--queue", paramLabel = "NAME", description = "Destination queue.")
    private String queue = "";

    @Option(names = "--exchange", paramLabel = "NAME", description = "Destination exchange.")
    private String exchange = "";

    @Option(names = "--key", paramLabel = "KEY", description = "Routing key or pattern. Default: empty.")
    private String key = "";

    @Option(
            names = "--arguments",
            paramLabel = "JSON",
            converter = JsonObject.Converter.class,
            description = "Binding arguments, as a JSON object.")
    private JsonObject arguments = JsonObject.EMPTY;

    @Override
    protected final void check() {
        rejectIf(queue.isEmpty() == exchange.isEmpty(), "specify the destination with either --queue or --exchange");
    }

    final BindingDefinition binding() {
        boolean isToQueue = exchange.isEmpty();
        return new BindingDefinition(source, isToQueue ? queue : exchange, isToQueue, key, arguments.fields());
    }

    final String described() {
        return "binding from " + source + " to " + (exchange.isEmpty() ? "queue " + queue : "exchange " + exchange);
    }
}
