package io.millrace.cli.namespace;

import io.millrace.cli.command.CommandGroup;
import picocli.CommandLine.Command;

@Command(
        name = "namespace",
        header = "Manage namespaces: the virtual hosts of AMQP.",
        description =
                "Each namespace has its own topics, groups, queues, exchanges and rules. Other commands select one with"
                        + " --namespace.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {NamespaceCreateCommand.class, NamespaceListCommand.class, NamespaceDeleteCommand.class},
        footer = {
            "",
            "Examples:",
            "  millrace namespace create acme",
            "  millrace topic create orders --namespace acme",
            "  millrace namespace list"
        })
public final class NamespaceCommand extends CommandGroup {
    public NamespaceCommand() {
        super("'create', 'list' or 'delete' must follow");
    }
}
