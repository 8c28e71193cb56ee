package io.millrace.cli.backup;

import io.millrace.cli.output.Figures;
import io.millrace.client.admin.Backups;
import io.millrace.client.admin.Restore;
import io.millrace.text.Durations;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Describes backups and restores for people. Pure. Times are exact, so that each can be given to {@code --at}. */
public final class BackupReport {
    public static final String FENCED =
            "this cluster was recovered or rolled back, or a copy of it uses its repository";
    public static final String FENCED_ADVICE = "Run 'millrace backup init' to continue in a new repository.";

    private BackupReport() {}

    /** Returns the time range that can be restored. */
    public static String window(Backups.Status status) {
        Backups.RestorePoint oldest = status.oldest();
        Backups.RestorePoint newest = status.newest();
        return oldest == null || newest == null
                ? "no restore point yet"
                : "from " + oldest.time() + " to " + newest.time();
    }

    static List<String> lines(Backups.Status status) {
        List<String> lines = new ArrayList<>();
        if (status.state() == Backups.State.OFF) {
            add(lines, "state", "off; set object-store.url on all brokers to take backups");
            if (!status.error().isEmpty()) {
                add(lines, "warning", status.error());
                addOffload(lines, status.offload());
            }
            return lines;
        }
        boolean isFenced = status.state() == Backups.State.FENCED;
        add(lines, "state", status.state() + (isFenced ? ": " + FENCED + ". " + FENCED_ADVICE : ""));
        add(lines, "object store", status.url());
        if (!status.repository().isEmpty()) {
            add(lines, "repository", status.repository());
        }
        add(lines, "restorable", window(status));
        add(
                lines,
                "schedule",
                "every " + Durations.format(Duration.ofMillis(status.intervalMillis())) + ", kept for "
                        + Durations.format(Duration.ofMillis(status.retentionMillis())));
        add(
                lines,
                "lag",
                Figures.duration(Duration.ofMillis(status.lagMillis()))
                        + (status.backlogBytes() > 0
                                ? ", " + Figures.bytes(status.backlogBytes()) + " to upload"
                                : ""));
        if (status.newestAgeMillis() > 0) {
            add(lines, "newest", "taken " + ago(status.newestAgeMillis()));
            add(lines, "verified", verification(status));
        }
        addOffload(lines, status.offload());
        if (status.liveBytes() + status.deadBytes() > 0) {
            add(
                    lines,
                    "size",
                    Figures.bytes(status.liveBytes()) + " used by the newest restore point, "
                            + Figures.bytes(status.deadBytes())
                            + " of other data (in this repository, at the last cleanup)");
        }
        if (!status.error().isEmpty()) {
            Instant since = status.errorSince();
            add(lines, "error", (since == null ? "" : "since " + since + ": ") + status.error());
        }
        if (status.pendingErasures() > 0) {
            add(
                    lines,
                    "erasures",
                    "the object store still has erased records of " + Figures.count(status.pendingErasures(), "topic")
                            + "; 'millrace backup prune' removes them now");
        }
        for (Backups.Lock lock : status.locks()) {
            add(
                    lines,
                    "lock",
                    (lock.own() ? "this cluster" : "cluster " + lock.cluster()) + " keeps restore point "
                            + lock.number() + " since " + lock.created()
                            + (lock.own()
                                    ? " for a restore, and deletes the lock itself"
                                    : "; if that cluster no longer exists, delete " + status.url() + "/" + lock.key()));
        }
        status.dependencies().forEach(dependency -> add(lines, "depends on", describe(dependency)));
        Restore.Progress restore = status.restore();
        if (restore != null) {
            add(lines, "restore", describe(restore));
        }
        return lines;
    }

    private static String ago(long millis) {
        return Figures.duration(Duration.ofMillis(millis)) + " ago";
    }

    private static String verification(Backups.Status status) {
        Backups.Verification last = status.verification();
        if (last == null) {
            return "not yet. Run 'millrace backup verify'.";
        }
        String read = last.checkedBytes() < last.totalBytes()
                ? "a sample of " + Figures.bytes(last.checkedBytes())
                : "all records";
        return ago(last.ageMillis()) + ": restore point " + last.restorePoint()
                + (last.damaged() ? " is damaged" : ", " + read + ", no damage");
    }

    public static String describe(Backups.Dependency dependency) {
        if (!dependency.checked()) {
            return "repository " + dependency.repository() + ": not checked yet; it may still be needed";
        }
        long bytes = dependency.remainingBytes();
        String need = bytes == 0
                ? "earlier restore points need it"
                : bytes < 0 ? "records may not be copied yet" : Figures.bytes(bytes) + " still to copy";
        return "repository " + dependency.repository() + ": " + need
                + (dependency.locked() ? "" : "; not locked, because it is read-only, full or missing");
    }

    static String describe(Restore.Progress restore) {
        String what = (restore.topic().isEmpty() ? "the cluster" : "topic " + restore.topic()) + " as of "
                + restore.restorePoint().time();
        return switch (restore.state()) {
            case RUNNING ->
                "restoring " + what + ": " + Figures.count(restore.restoredPartitions()) + " of "
                        + Figures.count(restore.partitions(), "partition")
                        + (restore.error().isEmpty() ? "" : "; retrying: " + restore.error());
            case DONE -> "restored " + what;
            case FAILED -> "failed to restore " + what + ": " + restore.error();
        };
    }

    static String newest(Backups.Status status) {
        Backups.RestorePoint newest = status.newest();
        return newest == null ? "no restore point" : "restore point " + newest.number() + " of " + newest.time();
    }

    private static void addOffload(List<String> lines, Backups.Offload offload) {
        String size = Figures.bytes(offload.offloadedBytes())
                + (offload.recallBytes() > 0 ? ", " + Figures.bytes(offload.recallBytes()) + " to recall" : "");
        boolean isZero = offload.offloadedBytes() == 0;
        if (offload.complete()) {
            add(lines, "offloaded", isZero ? "nothing" : size);
        } else {
            add(lines, "offloaded", (isZero ? "unknown" : "at least " + size) + "; some shards could not be checked");
        }
        if (offload.offloadingTopicCount() > 0) {
            int more =
                    offload.offloadingTopicCount() - offload.offloadingTopics().size();
            add(
                    lines,
                    "offload=on",
                    String.join(", ", offload.offloadingTopics())
                            + (more > 0 ? " and " + Figures.count(more) + " more" : ""));
        }
        offload.recallObstacles().forEach(reason -> add(lines, "recall waits", reason));
    }

    private static void add(List<String> lines, String name, String value) {
        lines.add(String.format(Locale.ROOT, "%-14s%s", name, value));
    }
}
