package io.millrace.cli.backup;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Backups;
import picocli.CommandLine.Command;

@Command(
        name = "create",
        header = "Take a restore point now.",
        description = "Waits until every earlier change is in the object store. Requires an administrator.",
        footer = {"", "Examples:", "  millrace backup create"})
final class BackupCreateCommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        Backups.Status status = client.admin().backups().create();
        if (isForScripts()) {
            printValue(status);
        } else {
            print("created " + BackupReport.newest(status));
        }
        return ExitCode.OK;
    }
}
