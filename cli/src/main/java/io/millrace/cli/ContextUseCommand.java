package io.millrace.cli;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.TerminalCommand;
import io.millrace.cli.context.ContextFile;
import io.millrace.cli.context.Contexts;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "use",
        header = "Switch to a context.",
        footer = {"", "Example:", "  millrace context use staging"})
final class ContextUseCommand extends TerminalCommand {
    @Parameters(paramLabel = "NAME", description = "Context name.")
    private String name = "";

    @Override
    public Integer call() throws IOException {
        ContextFile file = ContextCommand.file(terminal);
        Contexts contexts = file.read();
        if (!contexts.byName().containsKey(name)) {
            throw ContextCommand.unknown(name);
        }
        file.write(contexts.using(name));
        printError("switched to context " + name);
        if (!terminal.environment().getOrDefault("MILLRACE_BOOTSTRAP", "").isEmpty()) {
            printError("MILLRACE_BOOTSTRAP is set and overrides the current context. Unset it to use the context.");
        }
        return ExitCode.OK.number();
    }
}
