package io.millrace.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts the failed sends of a producer whose futures the program has not checked. Thread safe.
 *
 * <p>A failure is reported to the next thread that flushes. It is also kept for the thread that sent the record, whose own
 * flush would otherwise appear to have succeeded.
 */
final class UnseenFailures {
    private static final Logger LOG = LoggerFactory.getLogger(Producer.class);
    private static final long LOG_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Beyond this number of tallies, new ones do not distinguish threads. */
    private static final int MAX_TALLIES = 1_000;

    private record Kind(@Nullable Thread sender, ErrorCode code, Effect effect) {}

    /** The failures of one kind. The lock of its owner guards it. */
    private static final class Tally {
        private final Kind kind;
        private final MillraceException first;
        private long count;
        private boolean isReported;

        Tally(Kind kind, MillraceException first) {
            this.kind = kind;
            this.first = first;
        }
    }

    private final LongSupplier nanos;

    @GuardedBy("this")
    private final Map<Kind, Tally> tallies = new LinkedHashMap<>();

    @GuardedBy("this")
    private long nextLogNanos;

    UnseenFailures(LongSupplier nanos) {
        this.nanos = nanos;
        this.nextLogNanos = nanos.getAsLong();
    }

    /** Returns the watch of a record that this thread sends. */
    Watch watch() {
        return new Watch();
    }

    /** The state of one send. Each method writes its field before it reads the other, so a success takes no lock. */
    final class Watch {
        private final Thread sender = Thread.currentThread();
        private volatile boolean isSeen;
        private volatile @Nullable Tally tally;

        /** Called when the program has received the result, or has arranged to receive it. */
        void see() {
            isSeen = true;
            if (tally != null) {
                remove(this);
            }
        }

        void fail(MillraceException error) {
            if (add(this, error) && isLogDue()) {
                LOG.warn(
                        "Failed to send a record whose result the program has not checked yet: {}", error.getMessage());
            }
        }
    }

    /** Returns whether the failure is unseen. */
    private synchronized boolean add(Watch watch, MillraceException error) {
        Kind kind = new Kind(tallies.size() < MAX_TALLIES ? watch.sender : null, error.code(), error.effect());
        Tally tally = tallies.computeIfAbsent(kind, same -> new Tally(kind, error));
        tally.count++;
        watch.tally = tally;
        if (watch.isSeen) {
            remove(watch);
            return false;
        }
        tally.isReported = false;
        return true;
    }

    private synchronized void remove(Watch watch) {
        Tally tally = watch.tally;
        watch.tally = null;
        if (tally != null && --tally.count == 0) {
            tallies.remove(tally.kind, tally);
        }
    }

    private synchronized boolean isLogDue() {
        long now = nanos.getAsLong();
        boolean isDue = now - nextLogNanos >= 0;
        if (isDue) {
            nextLogNanos = now + LOG_INTERVAL_NANOS;
        }
        return isDue;
    }

    /**
     * Throws if there are failures for this thread. An unknown outcome comes first, because it tells the program that sending
     * the records again can duplicate them.
     */
    synchronized void report() {
        Thread caller = Thread.currentThread();
        List<Tally> due = tallies.values().stream()
                .filter(each -> !each.isReported || caller.equals(each.kind.sender()))
                .toList();
        due.forEach(each -> each.isReported = true);
        tallies.keySet().removeIf(kind -> {
            Thread sender = kind.sender();
            return sender == null || sender.equals(caller) || !sender.isAlive();
        });
        if (due.isEmpty()) {
            return;
        }
        MillraceException first = due.stream()
                .filter(each -> each.kind.effect() == Effect.UNKNOWN)
                .findFirst()
                .orElse(due.get(0))
                .first;
        long count = due.stream().mapToLong(each -> each.count).sum();
        String message = (count == 1 ? "1 record has" : count + " records have") + " failed: " + first.reason();
        throw Failures.of(new Fault(first.code(), message, first.resource(), first.effect(), null), first);
    }
}
