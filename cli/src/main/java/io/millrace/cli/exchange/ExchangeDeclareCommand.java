package io.millrace.cli.exchange;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.JsonObject;
import io.millrace.client.MillraceClient;
import io.millrace.management.ExchangeDefinition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "declare",
        aliases = "create",
        header = "Create an exchange, unless it exists.",
        description = "Fails if the exchange exists with other settings.",
        footer = {
            "",
            "Examples:",
            "  millrace exchange declare events --type topic",
            "  millrace exchange declare jobs --arguments '{\"alternate-exchange\": \"rest\"}'"
        })
final class ExchangeDeclareCommand extends ClientCommand {
    @Parameters(paramLabel = "EXCHANGE", description = "Exchange name.")
    private String name = "";

    @Option(
            names = "--type",
            paramLabel = "TYPE",
            description = "Exchange type: direct, fanout, topic, headers, x-delayed-message or x-consistent-hash."
                    + " Default: ${DEFAULT-VALUE}.")
    private String type = "direct";

    @Option(names = "--transient", description = "Declare it with durable=false, to match clients that do so.")
    private boolean isTransient;

    @Option(names = "--auto-delete", description = "Delete the exchange when its last binding is removed.")
    private boolean autoDelete;

    @Option(names = "--internal", description = "Accept messages only from other exchanges.")
    private boolean internal;

    @Option(
            names = "--arguments",
            paramLabel = "JSON",
            converter = JsonObject.Converter.class,
            description = "Exchange arguments, as a JSON object.")
    private JsonObject arguments = JsonObject.EMPTY;

    @Override
    protected ExitCode run(MillraceClient client) {
        ExchangeDefinition exchange =
                new ExchangeDefinition(name, type, !isTransient, autoDelete, internal, arguments.fields());
        print(
                client.exchanges().declare(exchange)
                        ? "created exchange " + name
                        : "exchange " + name + " already exists");
        return ExitCode.OK;
    }
}
