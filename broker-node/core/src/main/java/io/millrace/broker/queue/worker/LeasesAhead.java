package io.millrace.broker.queue.worker;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The messages that are leased to a worker before it has credit for them. A lease costs a log entry, so a worker that
 * asks for one message at a time would otherwise wait for the log before each. The worker gets as many ahead as it has
 * recently asked for. Pure; used on the queues' thread.
 */
public final class LeasesAhead {
    /** A message returns to the queue after this time without credit. */
    public static final Duration MAX_WAIT = Duration.ofMillis(250);

    /** The time over which the worker's demand is measured. */
    static final Duration RECENT = Duration.ofMillis(100);

    static final int MAX_AHEAD = 64;

    private final Deque<Waiting> waiting = new ArrayDeque<>();

    /** When the worker asked for its latest messages, the oldest first. */
    private final Deque<Long> demandNanos = new ArrayDeque<>();

    /** The worker's unused credit. */
    private long credit;

    /** The credit that the queue has not used yet. */
    private long asked;

    private record Waiting(Delivery delivery, long asOfPing, long sinceNanos) {}

    /** Messages for the worker, and the last ping before the earliest of their leases. */
    public record Batch(long asOfPing, List<Delivery> deliveries) {}

    /** Adds credit of the worker. Returns the credit to give to the queue. */
    public int credit(int messages, long nowNanos) {
        while (!demandNanos.isEmpty() && nowNanos - demandNanos.element() > RECENT.toNanos()) {
            demandNanos.remove();
        }
        int ahead = demandNanos.size();
        for (int i = 0; i < Math.min(messages, MAX_AHEAD); i++) {
            if (demandNanos.size() == MAX_AHEAD) {
                demandNanos.remove();
            }
            demandNanos.add(nowNanos);
        }
        credit += messages;
        long missing = credit + ahead - waiting.size() - asked;
        int more = messages == 0 ? 0 : (int) Math.min(Integer.MAX_VALUE, Math.max(0, missing));
        asked += more;
        return more;
    }

    /** Takes leased messages from the queue. */
    public void arrived(long asOfPing, List<Delivery> deliveries, long nowNanos) {
        asked = Math.max(0, asked - deliveries.size());
        deliveries.forEach(one -> waiting.add(new Waiting(one, asOfPing, nowNanos)));
    }

    /** Removes the messages that the worker has credit for. */
    public Batch next() {
        List<Delivery> next = new ArrayList<>();
        long asOfPing = Long.MAX_VALUE;
        for (; credit > 0 && !waiting.isEmpty(); credit--) {
            Waiting one = waiting.remove();
            asOfPing = Math.min(asOfPing, one.asOfPing());
            next.add(one.delivery());
        }
        return new Batch(asOfPing, next);
    }

    /** Voids all credit. */
    public void drain() {
        credit = 0;
        asked = 0;
        demandNanos.clear();
    }

    public boolean isWaiting() {
        return !waiting.isEmpty();
    }

    /** Returns the time until the oldest waiting message is overdue. Requires {@link #isWaiting}. */
    public long leftNanos(long nowNanos) {
        return waiting.element().sinceNanos() + MAX_WAIT.toNanos() - nowNanos;
    }

    /** Removes all waiting messages if the oldest is overdue: the later ones must not overtake it. */
    public List<Delivery> takeOverdue(long nowNanos) {
        if (!isWaiting() || leftNanos(nowNanos) > 0) {
            return List.of();
        }
        List<Delivery> all = waiting.stream().map(Waiting::delivery).toList();
        waiting.clear();
        return all;
    }
}
