package io.millrace.cli.command;

import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.IFactory;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** A command that uses the terminal. Picocli creates it with {@link #factory}. */
public abstract class TerminalCommand implements Callable<Integer> {
    @SuppressWarnings("NullAway.Init") // set by the factory
    protected Terminal terminal;

    @Spec
    protected CommandSpec spec = CommandSpec.create();

    protected final void print(String line) {
        terminal.out().println(line);
    }

    /** Earlier output appears first, also if both streams go to one file. */
    protected final void printError(String line) {
        terminal.out().flush();
        terminal.err().println(line);
    }

    /** Throws a usage error if the options are invalid. */
    protected final void rejectIf(boolean isInvalid, String message) {
        if (isInvalid) {
            throw usage(message);
        }
    }

    /** Throws a usage error, unless {@code problem} is null. */
    protected final void reject(@Nullable String problem) {
        if (problem != null) {
            throw usage(problem);
        }
    }

    protected ParameterException usage(String message) {
        return new ParameterException(spec.commandLine(), message);
    }

    /** Returns a factory that creates commands which use this terminal. */
    public static IFactory factory(Terminal terminal) {
        return new IFactory() {
            @Override
            public <K> K create(Class<K> type) throws Exception {
                K created = CommandLine.defaultFactory().create(type);
                if (created instanceof TerminalCommand command) {
                    command.terminal = terminal;
                }
                return created;
            }
        };
    }
}
