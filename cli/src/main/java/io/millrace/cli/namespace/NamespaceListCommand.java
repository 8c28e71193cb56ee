package io.millrace.cli.namespace;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Namespaces;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "list",
        header = "List the namespaces that you can access.",
        footer = {"", "Examples:", "  millrace namespace list", "  millrace namespace list -o json"})
final class NamespaceListCommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        List<Namespaces.Summary> namespaces = client.namespaces().list();
        if (isForScripts()) {
            printValue(namespaces);
            return ExitCode.OK;
        }
        Table table = new Table("IN USE", "NAMESPACE", ">TOPICS", ">QUEUES");
        namespaces.forEach(one -> table.row(one.isCurrent() ? "*" : "", one.name(), one.topics(), one.queues()));
        print(table);
        return ExitCode.OK;
    }
}
