package io.millrace.cli.backup;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import picocli.CommandLine.Command;

@Command(
        name = "cancel",
        header = "Cancel the running restore.",
        description = "Deletes the topics that it has created. The backup is not changed. Requires an administrator.",
        footer = {"", "Examples:", "  millrace backup cancel"})
final class BackupCancelCommand extends ClientCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        client.admin().backups().cancelRestore();
        print("cancelled the restore");
        return ExitCode.OK;
    }
}
