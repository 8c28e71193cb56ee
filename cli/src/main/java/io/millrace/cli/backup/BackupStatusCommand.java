package io.millrace.cli.backup;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Backups;
import picocli.CommandLine.Command;

@Command(
        name = "status",
        header = "Show the time range that can be restored.",
        description =
                "Also shows the lag, the last verification, errors, pending erasures, locks, other repositories that are"
                        + " still needed, offloaded bytes, and the latest restore. Requires the monitor permission.",
        footer = {"", "Examples:", "  millrace backup status", "  millrace backup status -o json"})
final class BackupStatusCommand extends ListingCommand {
    @Override
    protected ExitCode run(MillraceClient client) {
        Backups.Status status = client.admin().backups().status();
        if (isForScripts()) {
            printValue(status);
        } else {
            BackupReport.lines(status).forEach(this::print);
        }
        return ExitCode.OK;
    }
}
