package io.millrace.cli.command;

import io.millrace.client.MillraceClient;
import picocli.CommandLine.Mixin;

/** A command that connects to a cluster. It checks its options before it connects. */
public abstract class ClientCommand extends TerminalCommand {
    @Mixin
    public ConnectionOptions connection = new ConnectionOptions();

    @Override
    public final Integer call() throws Exception {
        check();
        try (MillraceClient client = connection.open(terminal)) {
            return run(client).number();
        }
    }

    /** Refuses options that contradict each other, with {@link #rejectIf}. */
    protected void check() {}

    protected abstract ExitCode run(MillraceClient client) throws Exception;
}
