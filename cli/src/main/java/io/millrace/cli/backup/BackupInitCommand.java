package io.millrace.cli.backup;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Backups;
import picocli.CommandLine.Command;

@Command(
        name = "init",
        header = "Continue backups in a new repository.",
        description = "Use it if the cluster is fenced, or if its repository was lost. The first repository is created"
                + " without this command. The cluster copies its records to the new repository in the background."
                + " Requires an administrator.",
        footer = {"", "Examples:", "  millrace backup init"})
final class BackupInitCommand extends ClientCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        Backups.Status status = client.admin().backups().initRepository();
        print("created repository " + status.repository() + " in " + status.url());
        return ExitCode.OK;
    }
}
