package io.millrace.cli;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.TerminalCommand;
import io.millrace.cli.context.ContextFile;
import io.millrace.cli.context.Contexts;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "delete",
        header = "Delete a context. The cluster is not affected.",
        footer = {"", "Example:", "  millrace context delete staging"})
final class ContextDeleteCommand extends TerminalCommand {
    @Parameters(paramLabel = "NAME", description = "Context name.")
    private String name = "";

    @Override
    public Integer call() throws IOException {
        ContextFile file = ContextCommand.file(terminal);
        Contexts contexts = file.read();
        if (!contexts.byName().containsKey(name)) {
            throw ContextCommand.unknown(name);
        }
        file.write(contexts.without(name));
        printError("deleted context " + name);
        return ExitCode.OK.number();
    }
}
