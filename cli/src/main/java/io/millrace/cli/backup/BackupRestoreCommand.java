package io.millrace.cli.backup;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Progress;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.admin.Backups;
import io.millrace.client.admin.Restore;
import io.millrace.error.ErrorCode;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "restore",
        header = "Restore the whole cluster, or one topic.",
        description = {
            "Restores records, positions and queues as they were at one instant. A whole cluster also gets its"
                    + " namespaces, users and rules; it must not have any topics yet. Nothing is overwritten.",
            "No record is downloaded: clients read them from the object store. Requires an administrator."
        },
        footer = {
            "",
            "Examples:",
            "  millrace backup restore --dry-run",
            "  millrace backup restore --at 2026-03-01T09:30Z",
            "  millrace backup restore --topic orders --as orders-old --at=-1h",
            "",
            "The restore continues if the command is interrupted. 'millrace backup cancel' ends it."
        })
final class BackupRestoreCommand extends RestorePointCommand {
    @Option(names = "--topic", paramLabel = "TOPIC", description = "Restore only this topic.")
    private @Nullable String topic;

    @Option(names = "--as", paramLabel = "NAME", description = "New name of the topic. Default: its former name.")
    private @Nullable String newName;

    @Option(names = "--dry-run", description = "Check that the objects exist, and print the plan. Change nothing.")
    private boolean isDryRun;

    @Option(
            names = "--skip-damaged",
            description = "Leave out records whose objects are missing or damaged, instead of failing.")
    private boolean skipsDamaged;

    @Option(names = "--with-erased-records", description = "Allow a restore point with records that were erased later.")
    private boolean withErasedRecords;

    private Restore restore = Restore.cluster();
    private Restore.@Nullable Plan started;
    private String lastError = "";

    @Override
    protected void check() {
        rejectIf(newName != null && topic == null, "--as requires --topic");
        try {
            if (topic != null) {
                restore = Restore.topic(topic, newName == null ? topic : newName);
            }

        } catch (IllegalArgumentException e) {
            throw usage(String.valueOf(e.getMessage()));
        }
        Instant time = time();
        restore = (time == null ? restore : restore.at(time)).from(repository());
        restore = skipsDamaged ? restore.skippingDamaged() : restore;
        restore = withErasedRecords ? restore.withErasedRecords() : restore;
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        Backups backups = client.admin().backups();
        try {
            return isDryRun ? dryRun(backups) : restore(backups);
        } catch (MillraceException e) {
            if (e.code() == ErrorCode.TOPIC_ALREADY_EXISTS && topic != null) {
                throw new CliException(
                        ExitCode.REFUSED,
                        "topic " + (newName == null ? topic : newName)
                                + " exists, and a restore overwrites nothing; choose another name with --as",
                        e);
            }
            throw e;
        }
    }

    private ExitCode dryRun(Backups backups) {
        Restore.Plan plan = backups.plan(restore);
        print(plan);
        if (isForScripts()) {
            printValue(Map.of("plan", plan));
        } else {
            print("the records were not read; to check them, run 'millrace backup verify --from " + plan.repository()
                    + " --at " + plan.restorePoint().time() + "'");
            print("dry run: nothing was changed");
        }
        if (plan.damagedRanges() > 0 && !skipsDamaged) {
            throw new CliException(
                    ExitCode.FAILURE,
                    "the restore point is damaged; put the objects back, choose another with --at, or use"
                            + " --skip-damaged");
        }
        return ExitCode.OK;
    }

    private ExitCode restore(Backups backups) {
        Progress line = new Progress(terminal.err(), terminal.errIsTerminal(), terminal.nanos(), "partitions");
        Restore.Progress end;
        try {
            end = backups.restore(
                    restore,
                    plan -> {
                        started = plan;
                        print(plan);
                        terminal.out().flush();
                    },
                    now -> show(line, now));
        } catch (MillraceException e) {
            line.clear();
            if (started != null) {
                printError("the restore continues; see 'millrace backup status'");
            }
            throw e;
        }
        line.clear();
        if (isForScripts()) {
            printValue(new TreeMap<>(Map.of("plan", Objects.requireNonNull(started), "result", end)));
        }
        if (end.state() != Restore.State.DONE) {
            throw new CliException(ExitCode.FAILURE, BackupReport.describe(end));
        }
        if (!isForScripts()) {
            print(BackupReport.describe(end) + " in " + Figures.duration(line.elapsed())
                    + (topic == null ? "; restart its clients" : ""));
        }
        return ExitCode.OK;
    }

    private void show(Progress line, Restore.Progress now) {
        if (now.state() == Restore.State.RUNNING
                && !now.error().isEmpty()
                && !now.error().equals(lastError)) {
            line.clear();
            printError("retrying: " + now.error());
        }
        lastError = now.error();
        line.update(now.restoredPartitions(), (double) now.restoredPartitions() / Math.max(1, now.partitions()));
    }
}
