package io.millrace.client;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The calls that an {@link AssignmentListener} is due. A call stays due until it returns normally. Owned by the consumer's
 * thread.
 */
final class AssignmentNotices {
    private final AssignmentListener listener;
    private final Consumer consumer;

    /** The partitions for which the listener's last completed call was {@code assigned}. */
    private final Set<TopicPartition> announced = new TreeSet<>();

    private final Map<TopicPartition, ClaimedPosition> assigned = new TreeMap<>();
    private final Set<TopicPartition> revoked = new TreeSet<>();
    private final Set<TopicPartition> lost = new TreeSet<>();
    private @Nullable Thread calling;

    AssignmentNotices(AssignmentListener listener, Consumer consumer) {
        this.listener = listener;
        this.consumer = consumer;
    }

    /** Suspends a partition until the listener has had the opportunity to seek. */
    void assign(TopicPartition partition, ClaimedPosition claim) {
        consumer.suspend(partition, true);
        assigned.put(partition, claim);
    }

    void revoke(TopicPartition partition) {
        assigned.remove(partition);
        if (announced.contains(partition)) {
            revoked.add(partition);
        }
    }

    void lose(TopicPartition partition) {
        assigned.remove(partition);
        revoked.remove(partition);
        if (announced.contains(partition)) {
            lost.add(partition);
        }
    }

    boolean isAnnounced(TopicPartition partition) {
        return announced.contains(partition);
    }

    boolean isDue() {
        return !assigned.isEmpty() || !revoked.isEmpty() || !lost.isEmpty();
    }

    boolean isCallingOnThisThread() {
        return Thread.currentThread().equals(calling);
    }

    /** Makes all calls that are due, and returns the first exception; null: there was none. */
    @Nullable
    RuntimeException deliver() {
        RuntimeException first = null;
        for (Runnable call : List.<Runnable>of(
                () -> end(lost, listener::lost), () -> end(revoked, listener::revoked), this::begin)) {
            calling = Thread.currentThread();
            try {
                call.run();
            } catch (RuntimeException e) {
                first = first == null ? e : first;
            } finally {
                calling = null;
            }
        }
        return first;
    }

    private void end(Set<TopicPartition> due, java.util.function.Consumer<Set<TopicPartition>> call) {
        if (!due.isEmpty()) {
            call.accept(Collections.unmodifiableSet(new TreeSet<>(due)));
            announced.removeAll(due);
            due.clear();
        }
    }

    private void begin() {
        if (!assigned.isEmpty()) {
            listener.assigned(Collections.unmodifiableMap(new TreeMap<>(assigned)));
            announced.addAll(assigned.keySet());
            assigned.keySet().forEach(each -> consumer.suspend(each, false));
            assigned.clear();
        }
    }
}
