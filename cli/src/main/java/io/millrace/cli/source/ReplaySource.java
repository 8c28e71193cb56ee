package io.millrace.cli.source;

import io.millrace.cli.command.Terminal;
import io.millrace.cli.output.Legible;
import io.millrace.cli.output.Progress;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.IndeterminateException;
import io.millrace.client.MillraceException;
import io.millrace.client.OffsetOutOfRangeException;
import io.millrace.client.ReplayProgress;
import io.millrace.client.TopicPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Reads the replay of a consumer, shows its progress, and stores its position every two seconds. It stores only the position of
 * records that were written to the output. So after a crash, a record may be printed again, but is never missed.
 */
public final class ReplaySource implements RecordSource {
    private static final long STORE_NANOS = Duration.ofSeconds(2).toNanos();

    /**
     * @param max the maximum number of records
     * @param skipsLost whether to continue with a warning after records that have expired or were truncated
     * @param commits whether the replay has a group
     * @param reports whether it reports its position under a name
     */
    public record Options(
            long max,
            boolean follows,
            boolean skipsLost,
            boolean commits,
            boolean reports,
            @Nullable BookmarkFile file) {}

    private final Consumer consumer;
    private final Options options;
    private final Progress progress;
    private final Terminal terminal;
    private final Map<TopicPartition, Long> committed = new HashMap<>();
    private long records;
    private long storedNanos;
    private boolean isCommitPostponed;
    private boolean isReportPostponed;
    private boolean wasReportRefused;
    private boolean wasCaughtUp;
    private int shownWarnings;

    public ReplaySource(Consumer consumer, Options options, Progress progress, Terminal terminal) {
        this.consumer = consumer;
        this.options = options;
        this.progress = progress;
        this.terminal = terminal;
        committed.putAll(advanced());
        showWarnings(consumer.progress());
        store(); // If the file cannot be written, nothing is printed.
    }

    @Override
    public List<ConsumerRecord> poll(Duration timeout) {
        if (terminal.nanos().getAsLong() - storedNanos >= STORE_NANOS) {
            storeOrPostpone();
        }
        showProgress();
        List<ConsumerRecord> polled;
        try {
            polled = consumer.poll(timeout, (int) Math.min(Integer.MAX_VALUE, options.max() - records));
        } catch (MillraceException e) {
            recover(e);
            return List.of();
        }
        if (terminal.outIsTerminal() && !polled.isEmpty()) {
            progress.clear();
        }
        records += polled.size();

        return polled;
    }

    private void recover(MillraceException failure) {
        if (options.skipsLost() && failure instanceof OffsetOutOfRangeException lost && lost.logStart() >= 0) {
            warn(lost.getMessage() + " (continuing because of --skip-lost)");
            consumer.seek(lost.topicPartition(), Math.max(lost.logStart(), Math.min(lost.lostFrom(), lost.logEnd())));
            return;
        }
        storeBookmark();
        throw failure;
    }

    private void warn(String message) {
        progress.clear();
        terminal.err().println("millrace: warning: " + Legible.text(message));
        terminal.err().flush();
    }

    private void showWarnings(ReplayProgress now) {
        now.warnings().stream().skip(shownWarnings).forEach(this::warn);
        shownWarnings = now.warnings().size();
    }

    private void showProgress() {
        if (wasCaughtUp) {
            return;
        }
        ReplayProgress now = consumer.progress();
        showWarnings(now);
        wasCaughtUp = now.isCaughtUp();
        if (wasCaughtUp) {
            progress.end(records, options.follows() ? "caught up; waiting for new records" : "caught up");
        } else {
            progress.update(
                    records,
                    Math.max(
                            (double) now.done() / Math.max(1, now.total()),
                            (double) records / Math.max(1, options.max())));
        }
    }

    @Override
    public boolean isAtEnd() {
        return !options.follows() && consumer.progress().isCaughtUp();
    }

    @Override
    public void finish() {
        showProgress();
        progress.clear();
        store();
    }

    /** A replay that follows its topic outlasts an outage, and commits after it. */
    private void storeOrPostpone() {
        try {
            store();
        } catch (MillraceException e) {
            if (!options.follows() || !e.isRetryable()) {
                throw e;
            }
            if (!isCommitPostponed) {
                warn("failed to commit the offsets; will retry: " + e.getMessage());
            }
            isCommitPostponed = true;
            storedNanos = terminal.nanos().getAsLong();
        }
    }

    private void store() {
        storeBookmark();
        report();
        Map<TopicPartition, Long> advanced = advanced();
        if (!advanced.isEmpty()) {
            consumer.commit(advanced);
            committed.putAll(advanced);
        }
        isCommitPostponed = false;
        storedNanos = terminal.nanos().getAsLong();
    }

    /** The replay does not depend on its reports, so a failure is only a warning. */
    private void report() {
        if (!options.reports() || wasReportRefused) {
            return;
        }
        try {
            consumer.commit();
            isReportPostponed = false;
        } catch (MillraceException e) {
            wasReportRefused = !e.isRetryable() && !(e instanceof IndeterminateException);
            if (wasReportRefused) {
                warn(
                        "the position is no longer reported; another replay may use the name, or the group was reset or deleted: "
                                + e.getMessage());
            } else if (!isReportPostponed) {
                warn("failed to report the position: " + e.getMessage());
            }
            isReportPostponed = true;
        }
    }

    /** Returns the positions to commit. Unlike the offset after the last record, they pass markers and aborted records. */
    private Map<TopicPartition, Long> advanced() {
        Map<TopicPartition, Long> advanced = new HashMap<>();
        if (options.commits()) {
            consumer.assignment().forEach(partition -> advanced.put(partition, consumer.position(partition)));
            advanced.entrySet().removeIf(each -> each.getValue() <= committed.getOrDefault(each.getKey(), 0L));
        }
        return advanced;
    }

    private void storeBookmark() {
        BookmarkFile file = options.file();
        if (file != null) {
            file.write(consumer.bookmark(), terminal.rawOut());
        }
    }
}
