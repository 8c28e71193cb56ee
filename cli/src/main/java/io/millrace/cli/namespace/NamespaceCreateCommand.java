package io.millrace.cli.namespace;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "create",
        header = "Create a namespace.",
        footer = {"", "Examples:", "  millrace namespace create acme"})
final class NamespaceCreateCommand extends ClientCommand {
    @Parameters(
            paramLabel = "NAME",
            description = "Namespace name: 1 to 63 letters, digits, '.', '_', '-', '/', ':' and '@'.")
    private String name = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        client.namespaces().create(name);
        print("created namespace " + name);
        return ExitCode.OK;
    }
}
