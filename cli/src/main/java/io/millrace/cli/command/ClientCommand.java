package io.millrace.cli.command;

import io.millrace.client.MillraceClient;
import io.millrace.output.ExportWriter;
import picocli.CommandLine.Mixin;

/** A command that connects to a cluster. It checks its options before it connects. */
public abstract class ClientCommand extends TerminalCommand {
    @Mixin
    public ConnectionOptions connection = new ConnectionOptions();

    @Override
    public final Integer call() throws Exception {
        ExitCode code = ExitCode.FAILURE;
        try {
            check();
            try (MillraceClient client = connection.open(terminal)) {
                UnreachableNotice notice =
                        new UnreachableNotice(terminal, client.config().bootstrap());
                notice.start();
                try {
                    code = run(client);
                } finally {
                    notice.cancel();
                }
                return code.number();
            }
        } finally {
            if (code != ExitCode.OK && printsExport()) {
                ExportWriter.markFailure(terminal.rawOut());
            }
        }
    }

    /** Returns whether the output is an export, whose reader must learn that the command has failed. */
    protected boolean printsExport() {
        return false;
    }

    /** Refuses options that contradict each other, with {@link #rejectIf}. */
    protected void check() {}

    protected abstract ExitCode run(MillraceClient client) throws Exception;
}
