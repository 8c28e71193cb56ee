package io.millrace.cli;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.TerminalCommand;
import io.millrace.cli.command.Version;
import picocli.CommandLine.Command;

@Command(
        name = "version",
        header = "Print the Millrace and Java versions.",
        footer = {"", "Example:", "  millrace version"})
final class VersionCommand extends TerminalCommand {
    @Override
    public Integer call() {
        for (String line : new Version().getVersion()) {
            print(line);
        }
        return ExitCode.OK.number();
    }
}
