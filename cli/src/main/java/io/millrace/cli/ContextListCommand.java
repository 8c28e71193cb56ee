package io.millrace.cli;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.OutputOptions;
import io.millrace.cli.command.TerminalCommand;
import io.millrace.cli.context.Contexts;
import io.millrace.cli.output.Table;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
        name = "list",
        header = "List contexts.",
        footer = {"", "Examples:", "  millrace context list", "  millrace context list -o json | jq -r .current"})
final class ContextListCommand extends TerminalCommand {
    @Mixin
    private OutputOptions output = new OutputOptions();

    @Override
    public Integer call() throws IOException {
        Contexts contexts = ContextCommand.file(terminal).read();
        if (output.isForScripts()) {
            output.printValue(terminal, contexts);
        } else if (contexts.byName().isEmpty()) {
            printError("No contexts found. Create one with 'millrace context set NAME --bootstrap HOST:PORT'.");
        } else {
            Table table = new Table("IN USE", "CONTEXT", "BROKERS", "FORWARD", "TLS", "NAMESPACE");
            contexts.byName()
                    .forEach((name, context) -> table.row(
                            name.equals(contexts.current()) ? "*" : "",
                            name,
                            context.bootstrap(),
                            context.forward() ? "yes" : "-",
                            context.tls() == null ? "-" : "yes",
                            context.namespace().isEmpty() ? "-" : context.namespace()));
            output.print(terminal, table);
        }
        return ExitCode.OK.number();
    }
}
