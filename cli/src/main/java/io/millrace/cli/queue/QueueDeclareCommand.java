package io.millrace.cli.queue;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.JsonObject;
import io.millrace.client.MillraceClient;
import io.millrace.management.QueueDefinition;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "declare",
        header = "Create an AMQP queue, unless it exists.",
        description = "The queue gets its own topic. Fails if the queue exists with other settings.",
        footer = {
            "",
            "Examples:",
            "  millrace queue declare audit",
            "  millrace queue declare jobs --arguments '{\"x-max-priority\": 10}'"
        })
final class QueueDeclareCommand extends ClientCommand {
    @Parameters(paramLabel = "QUEUE", description = "Queue name.")
    private String name = "";

    @Option(names = "--transient", description = "Declare it with durable=false, to match clients that do so.")
    private boolean isTransient;

    @Option(names = "--auto-delete", description = "Delete the queue when its last consumer leaves.")
    private boolean autoDelete;

    @Option(
            names = "--arguments",
            paramLabel = "JSON",
            converter = JsonObject.Converter.class,
            description = "Queue arguments, as a JSON object.")
    private JsonObject arguments = JsonObject.EMPTY;

    @Override
    protected ExitCode run(MillraceClient client) {
        QueueDefinition queue = new QueueDefinition(name, !isTransient, autoDelete, arguments.fields());
        print(client.amqpQueues().declare(queue) ? "created queue " + name : "queue " + name + " already exists");
        return ExitCode.OK;
    }
}
