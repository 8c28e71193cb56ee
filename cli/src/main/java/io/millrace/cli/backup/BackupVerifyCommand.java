package io.millrace.cli.backup;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Progress;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.Restore;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

@Command(
        name = "verify",
        header = "Read a whole restore point, and check its checksums.",
        description =
                "Lists the records that are missing or damaged. The default is this cluster's newest restore point, which the next"
                        + " backups then repair from the brokers' disks. A broker downloads every record once. Requires an administrator.",
        footer = {
            "",
            "Examples:",
            "  millrace backup verify",
            "  millrace backup verify --at=-1d",
            "",
            "Exits with 1 if the restore point is damaged."
        })
final class BackupVerifyCommand extends RestorePointCommand {
    private @Nullable Instant time;

    @Override
    protected void check() {
        time = time();
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        Progress line = new Progress(terminal.err(), terminal.errIsTerminal(), terminal.nanos(), "MiB");
        Restore.Plan content;
        try {
            content = client.admin()
                    .backups()
                    .verify(
                            repository(),
                            time,
                            now -> line.update(
                                    now.checkedBytes() >> 20,
                                    (double) now.checkedBytes() / Math.max(1, now.totalBytes())));
        } finally {
            line.clear();
        }
        print(content);
        if (isForScripts()) {
            printValue(content);
        }
        if (content.damagedRanges() > 0) {
            throw new CliException(
                    ExitCode.FAILURE,
                    "the restore point is damaged; put the objects back, or verify again after two more backups if the records are still local");
        }
        if (!isForScripts()) {
            print("verified " + Figures.bytes(content.bytes()) + " in " + Figures.duration(line.elapsed())
                    + ": no damage");
        }
        return ExitCode.OK;
    }
}
