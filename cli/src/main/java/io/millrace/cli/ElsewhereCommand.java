package io.millrace.cli;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;
import picocli.CommandLine.Unmatched;

/** A placeholder in the list of commands for a command of the broker's own program, which the launcher starts. */
abstract class ElsewhereCommand implements Callable<Integer> {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Unmatched
    private String[] arguments = {};

    @Override
    public Integer call() {
        throw new CliException(
                ExitCode.USAGE,
                "'" + spec.name() + "' must be started through the launcher script: ./millrace " + spec.name() + " "
                        + String.join(" ", arguments));
    }

    @Command(name = "broker", header = "Run a broker (see: millrace broker --help).")
    static final class Broker extends ElsewhereCommand {}

    @Command(name = "inspect", header = "Inspect a stopped broker's files (see: millrace inspect --help).")
    static final class Inspect extends ElsewhereCommand {}
}
