package io.millrace.cli;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.TerminalCommand;
import picocli.AutoComplete;
import picocli.CommandLine.Command;

@Command(
        name = "completion",
        header = "Print a completion script for bash and zsh.",
        footer = {
            "",
            "Examples:",
            "  source <(millrace completion)                       # enable it in the current shell",
            "  millrace completion > ~/.local/share/bash-completion/completions/millrace"
        })
final class CompletionCommand extends TerminalCommand {

    @Override
    public Integer call() {
        terminal.out().print(AutoComplete.bash("millrace", spec.root().commandLine()));
        return ExitCode.OK.number();
    }
}
