package io.millrace.amqp.state;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * The messages of a consumer with a prefetch. The queue needs a log entry for each delivery. So a fast consumer has some
 * messages here that wait until it has room. If it becomes slow, they return to the queue, for other consumers.
 *
 * <p>An ack is pending until it is stored, or until another broker that leads the queue has received it. A crash of this
 * broker loses pending acks. So the messages that the client has and those with pending acks together exceed the
 * prefetch by at most the ack window.
 *
 * @param <T> a message
 */
public final class ReadAhead<T> {
    /** A consumer that acks later than this after the last message, or the last ack, is slow. */
    public static final Duration PATIENCE = Duration.ofMillis(100);

    /** How long messages wait for a consumer whose acks are pending. Their leases are not extended meanwhile. */
    public static final Duration ACK_PATIENCE = Duration.ofMillis(500);

    private static final int MOST = 64;

    /** The maximum number of messages on their way from the queue. */
    private static final int MAX_ASKED = 1_000;

    private final int prefetch;
    private final int ackWindow;
    private final Deque<T> waiting = new ArrayDeque<>();
    private int allowed;
    private int sent;
    private int pending;
    private int asked;
    private int returning;
    private long lastNanos;

    /**
     * @param prefetch the number of messages that the client takes without an ack
     * @param ackWindow the number of pending acks that do not count towards the prefetch
     * @param sent the number that it has already
     */
    public ReadAhead(int prefetch, int ackWindow, int sent) {
        this.prefetch = prefetch;
        this.ackWindow = ackWindow;
        this.sent = sent;
    }

    /** Returns the number of messages that the client has. */
    public int sent() {
        return sent;
    }

    /** Returns the number of the client's pending acks. */
    public int pending() {
        return pending;
    }

    /** Returns how many more messages a client may get under a prefetch. */
    public static int room(int prefetch, int ackWindow, int sent, int pending) {
        return Math.max(0, prefetch - sent - Math.max(0, pending - ackWindow));
    }

    /** Takes messages from the queue. */
    public void arrived(List<T> messages) {
        asked = Math.max(0, asked - messages.size());
        waiting.addAll(messages);
    }

    /**
     * Returns the messages that go to the client now.
     *
     * @param room the maximum number, since the consumers of a channel may have a common limit
     */
    public List<T> next(long nowNanos, int room) {
        List<T> next = new ArrayList<>();
        int most = Math.min(room, room(prefetch, ackWindow, sent, pending));
        while (returning == 0 && next.size() < most && !waiting.isEmpty()) {
            next.add(waiting.remove());
            sent++;
            lastNanos = nowNanos;
        }
        return next;
    }

    /**
     * Returns how many more messages to ask the queue for; 0: none yet.
     *
     * @param room as for {@link #next}
     */
    public int wanted(int room) {
        int places = Math.min(prefetch - sent, Math.min(room, MAX_ASKED));
        int free = places + (room > 0 ? allowed : 0) - waiting.size() - asked;
        // Several at a time, as one log entry serves them all.
        if (returning > 0 || free <= 0 || 2 * (waiting.size() + asked) > allowed) {
            return 0;
        }
        asked += free;
        return free;
    }

    /** Notes that the client has settled messages. */
    public void acked(int count, long nowNanos) {
        allowed = isSlow(nowNanos) ? 0 : Math.min(MOST, 2 * allowed + 1);
        sent -= count;
        pending += count;
        lastNanos = nowNanos;
    }

    /** Notes that acks are not pending any more. */
    public void secured(int count) {
        pending = Math.max(0, pending - count); // the client may have acked before its messages were counted
    }

    /** Whether the client has settled all its messages, and the next ones wait for its pending acks. */
    public boolean awaitsAcks() {
        return sent == 0 && pending > 0 && !waiting.isEmpty();
    }

    private boolean isSlow(long nowNanos) {
        return nowNanos - lastNanos > (awaitsAcks() ? ACK_PATIENCE : PATIENCE).toNanos();
    }

    /**
     * Notes that messages of the client return to the queue. Until {@link #returned}, no others go out, since the
     * returned ones are the next.
     */
    public void returning(int count) {
        sent -= count;
        returning += count;
    }

    /** Notes that messages are back in the queue. */
    public void returned(int count) {
        returning -= count;
    }

    /** Whether messages wait here. They are to be checked after {@link #PATIENCE}. */
    public boolean isWaiting() {
        return !waiting.isEmpty();
    }

    /** Whether the messages that wait have to go back to the queue: the client is slow, or has returned others. */
    public boolean isLate(long nowNanos) {
        return !waiting.isEmpty() && (returning > 0 || isSlow(nowNanos));
    }

    /** Removes the messages that wait. They count as returning. */
    public List<T> takeAll() {
        List<T> all = List.copyOf(waiting);
        waiting.clear();
        allowed = 0;
        returning += all.size();
        return all;
    }
}
