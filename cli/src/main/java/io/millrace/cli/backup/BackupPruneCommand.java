package io.millrace.cli.backup;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Backups;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "prune",
        header = "Delete all earlier restore points, to remove erased records or free space.",
        description = "Takes a restore point without erased records, and deletes every object that it does not need."
                + " If the store is full, it first deletes what it can without a new restore point."
                + " This can take several minutes. Requires an administrator.",
        footer = {"", "Examples:", "  millrace backup prune --yes", "", "Exits with 4 if a lock keeps older objects."})
final class BackupPruneCommand extends ClientCommand {
    @Option(
            names = {"-y", "--yes"},
            description = "Confirm the deletion.")
    private boolean yes;

    @Override
    protected void check() {
        rejectIf(!yes, "after this, nothing can be restored to an earlier time; use --yes to prune the backups");
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        Backups.Status status = client.admin().backups().prune();
        print("pruned the backups: restorable " + BackupReport.window(status));
        if (!status.locks().isEmpty()) {
            throw new CliException(
                    ExitCode.UNAVAILABLE,
                    "locks keep older objects, which may contain erased records; see 'millrace backup status'");
        }
        return ExitCode.OK;
    }
}
