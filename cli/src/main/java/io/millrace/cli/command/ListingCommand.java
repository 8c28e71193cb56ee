package io.millrace.cli.command;

import io.millrace.cli.output.Table;
import java.util.List;
import picocli.CommandLine.Mixin;

/**
 * A command that queries a cluster and prints the result. The output is a table for people, or JSON or YAML for
 * scripts.
 */
public abstract class ListingCommand extends ClientCommand {
    @Mixin
    private OutputOptions output = new OutputOptions();

    protected final boolean isForScripts() {
        return output.isForScripts();
    }

    protected final void printValue(Object value) {
        output.printValue(terminal, value);
    }

    protected final void print(Table table) {
        output.print(terminal, table);
    }

    /** Ends a command that has printed what all brokers report. */
    protected static ExitCode requireComplete(List<Integer> missingBrokers) {
        if (!missingBrokers.isEmpty()) {
            throw new CliException(
                    ExitCode.UNAVAILABLE,
                    "the list is incomplete, because the brokers " + missingBrokers
                            + " did not respond; see 'millrace cluster status'");
        }
        return ExitCode.OK;
    }
}
