package io.millrace.client;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.LongSupplier;

/**
 * Makes a {@link Consumer} a member of a group. Partitions are assigned and revoked between its reads. Owned by the
 * consumer's thread.
 */
final class PollingMember {
    private static final Duration COMMIT_INTERVAL = Duration.ofSeconds(1);

    private final Consumer consumer;
    private final LongSupplier nanos;
    private final boolean commitsManually;
    private final AssignmentNotices notices;
    private final PolledHandling handling;
    private final Queue<Runnable> orders = new ConcurrentLinkedQueue<>();
    private final GroupAssignment assignment;
    private boolean isHeld;
    private boolean isLeaving;
    private List<ConsumerRecord> lastPoll = List.of();

    /** Whether the last poll threw the listener's exception. The next one returns records first, if there are any. */
    private boolean hasThrown;

    PollingMember(
            Consumer consumer,
            Members members,
            Members.Profile profile,
            boolean mayLose,
            boolean commitsManually,
            AssignmentListener listener,
            LongSupplier nanos) {
        this.consumer = consumer;
        this.nanos = nanos;
        this.commitsManually = commitsManually;
        this.notices = new AssignmentNotices(listener, consumer);
        this.handling = new PolledHandling(notices);
        this.assignment = members.join(
                profile,
                consumer,
                handling,
                Map::of,
                order -> {
                    orders.add(order);
                    consumer.nudge();
                },
                mayLose,
                COMMIT_INTERVAL,
                "millrace-consumer-" + profile.group());
    }

    /** Marks all records that were returned so far as finished. A seek counts once the log is known to reach it. */
    private void finishAll() {
        for (TopicPartition each : consumer.assignment()) {
            long position = consumer.readTo(each);
            if (position <= consumer.knownEnd(each) && notices.isAnnounced(each)) {
                handling.finish(each, position);
            }
        }
    }

    /** Called when a position was committed by other means, so that this member does not commit it again. */
    void committed(TopicPartition partition, long position) {
        handling.finish(partition, position);
        assignment.committed(partition, position);
    }

    /** While a transaction holds the member, a poll neither finishes records nor changes the assignment. */
    void hold(boolean now) {
        isHeld = now;
    }

    List<ConsumerRecord> poll(long timeoutNanos, int maxRecords) {
        requireNoCallback();
        if (isHeld) {
            return consumer.read(timeoutNanos, maxRecords);
        }
        lastPoll = List.of();
        if (!commitsManually) {
            finishAll();
        }
        long deadline = nanos.getAsLong() + timeoutNanos;
        while (true) {
            for (Runnable each = orders.poll(); each != null; each = orders.poll()) {
                each.run();
            }
            long untilNext = assignment.round();
            if (notices.isDue()) {
                RuntimeException failure = notices.deliver();
                if (failure != null) {
                    return recordsOrThrow(failure, maxRecords);
                }
                hasThrown = false;
                continue; // The calls may have taken long, and have ended partitions that can be released now.
            }
            long left = Math.max(0, deadline - nanos.getAsLong());
            List<ConsumerRecord> records = read(Math.min(left, untilNext), maxRecords);
            if (!records.isEmpty() || left == 0 || consumer.isWokenUp()) {
                return records;
            }
        }
    }

    private List<ConsumerRecord> recordsOrThrow(RuntimeException failure, int maxRecords) {
        var _ = assignment.round();
        List<ConsumerRecord> records = hasThrown ? read(0, maxRecords) : List.of();
        hasThrown = records.isEmpty();
        if (hasThrown) {
            throw failure;
        }
        return records;
    }

    void requireNoCallback() {
        if (notices.isCallingOnThisThread()) {
            throw new IllegalStateException(
                    "an assignment listener must not poll or close its consumer, or change its assignment");
        }
    }

    private List<ConsumerRecord> read(long timeoutNanos, int maxRecords) {
        try {
            lastPoll = consumer.read(timeoutNanos, maxRecords);
            return lastPoll;
        } catch (MillraceException e) {
            if (assignment.isSettled(e)) {
                return List.of();
            }
            throw e;
        }
    }

    /** Returns the records that a commit must not cover: while the member leaves, an exception may have cut their processing short. */
    List<ConsumerRecord> unconfirmed() {
        return isLeaving ? lastPoll : List.of();
    }

    /** Leaves the group, even if the listener throws. */
    void leave() {
        isLeaving = true;
        try {
            assignment.dropLost();
            consumer.assignment().forEach(notices::revoke);
            RuntimeException failure = notices.deliver();
            if (failure != null) {
                throw failure;
            }
        } finally {
            assignment.finish();
        }
    }
}
