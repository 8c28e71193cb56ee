package io.millrace.cli.namespace;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        header = "Delete a namespace with its exchanges and ACL rules.",
        description = "The namespace must not contain any topics, groups, users, links or open transactions.",
        footer = {"", "Examples:", "  millrace namespace delete acme"})
final class NamespaceDeleteCommand extends ClientCommand {
    @Parameters(paramLabel = "NAME", description = "Namespace name.")
    private String name = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        client.namespaces().delete(name);
        print("deleted namespace " + name);
        return ExitCode.OK;
    }
}
