package io.millrace.client.produce;

import io.millrace.client.transport.BrokerAddress;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The sender's state of one partition: batches in flight, batches to retry, and the sequence numbers. Owned by the
 * sender's thread, except {@link #load}.
 *
 * <p>This is how the order is preserved. A batch gets its position and its sequence number when it is first sent. A
 * batch to retry waits until all batches behind it have a response, too. Then they are sent again in the original order
 * and with the original sequence numbers. If a batch fails and is known not to be written, its successors cannot be
 * written either, because the broker rejects gaps in the sequence. They continue under the next epoch of the producer.
 * The new epoch also fences copies of the failed batch that may still be in transit. Such batches return to their queue,
 * where they can be split.
 *
 * <p>All batches in flight are at one broker. If the leader changes, nothing is sent to the new leader until the
 * previous one has responded to all batches, or they have timed out. A failed batch is retried after a pause, or at
 * once if a new leader is known since. Only a few consecutive retries skip the pause, because brokers may redirect to
 * each other in a circle.
 */
final class PartitionFlight {
    /** Maximum number of consecutive times that a batch is sent to another broker without a pause. */
    private static final int MOVES_AT_ONCE = 2;

    /** Enough to find an invalid record in the largest batch. If none is valid, further splits would not help. */
    private static final int MAX_REFUSALS = 32;

    private final ArrayDeque<OutboundBatch> inFlight = new ArrayDeque<>();
    private final ArrayList<OutboundBatch> again = new ArrayList<>();
    private @Nullable ProducerSession session;
    private int nextSequence;
    private long nextOrder = 1;

    /** Batches after this position need a new session. */
    private long brokenAfter;

    private boolean broken;
    private boolean sessionAsked;
    private int failures;

    /** Batches that were refused for their content since the last success. */
    private int refusals;

    private long pausedUntilNanos;
    private boolean paused;
    private int movesLeft = MOVES_AT_ONCE;

    /**
     * The broker that received the last batches. {@code atLeader} says whether it was known to be the leader at that
     * time.
     */
    private @Nullable BrokerAddress at;

    private boolean atLeader;

    private volatile int load;

    /** What may be sent next. */
    enum Next {
        NOTHING,
        AGAIN,
        NEW,
        /** A new session is required first. */
        NEEDS_SESSION
    }

    /**
     * Returns what may be sent to this broker.
     *
     * @param leads whether the broker is known to lead the partition
     */
    Next next(long nowNanos, int maxInFlight, BrokerAddress to, boolean leads) {
        if (!inFlight.isEmpty() && !to.equals(at)) {
            return Next.NOTHING;
        }
        if (paused && !endPause(nowNanos, leads && !(to.equals(at) && atLeader))) {
            return Next.NOTHING;
        }
        OutboundBatch oldest = inFlight.peekFirst();
        if (oldest != null && again.isEmpty() && nextOrder - oldest.order() >= (refusals > 0 ? 1 : maxInFlight)) {
            // The limit counts from the oldest batch in flight, not the number of batches in flight. Responses arrive
            // in any order, and the broker detects duplicates only of the last few batches. It could not distinguish an
            // older batch from a missing one.
            return Next.NOTHING;
        }
        if (!again.isEmpty()) {
            OutboundBatch first = again.get(0);
            OutboundBatch last = inFlight.peekLast();
            if (last != null && last.order() > first.order()) {
                return Next.NOTHING;
            }
            if (!inFlight.isEmpty() && isOutOfOrder(first)) {
                // The broker rejects it until its predecessors are stored.
                return Next.NOTHING;
            }
            return first.session() == null ? Next.NOTHING : Next.AGAIN;
        }
        if (broken || session == null) {
            return inFlight.isEmpty() ? Next.NEEDS_SESSION : Next.NOTHING;
        }
        return Next.NEW;
    }

    private boolean endPause(long nowNanos, boolean moved) {
        if (nowNanos - pausedUntilNanos >= 0) {
            movesLeft = Math.max(movesLeft, 1);
        } else if (moved && movesLeft > 0) {
            movesLeft--;
        } else {
            return false;
        }
        paused = false;
        return true;
    }

    private static boolean isOutOfOrder(OutboundBatch batch) {
        Fault last = batch.lastFault();
        return last != null && last.code() == ErrorCode.OUT_OF_ORDER_SEQUENCE;
    }

    /** Removes and returns the batches to retry, once all of them are known not to be written. */
    List<OutboundBatch> takeUnwritten() {
        if (again.isEmpty() || !inFlight.isEmpty() || again.get(0).session() != null) {
            return List.of();
        }
        List<OutboundBatch> unwritten = List.copyOf(again);
        again.clear();
        load = 0;
        return unwritten;
    }

    /** Returns when the pause ends; only valid while {@link #isPaused}. */
    long pausedUntilNanos() {
        return pausedUntilNanos;
    }

    boolean isPaused() {
        return paused;
    }

    /** Returns whether nothing was sent yet, so that the producer's first session can be used. */
    boolean isFresh() {
        return session == null;
    }

    /** Continues under the next epoch of the same producer. Returns false if a new producer id is needed. */
    boolean beginNextEpoch() {
        ProducerSession next = session == null ? null : session.next();
        if (next == null) {
            return false;
        }
        begin(next);
        return true;
    }

    boolean askSession() {
        boolean ask = !sessionAsked;
        sessionAsked = true;
        return ask;
    }

    void sessionFailed() {
        sessionAsked = false;
    }

    void begin(ProducerSession fresh) {
        sessionAsked = false;
        if (broken || session == null) {
            session = fresh;
            nextSequence = 0;
            broken = false;
        }
    }

    /** Takes the first batch to retry, and marks it as in flight. */
    OutboundBatch takeAgain(BrokerAddress to, boolean leads) {
        return depart(again.remove(0), to, leads);
    }

    /** Marks a new batch as in flight, and assigns its position. */
    OutboundBatch departNew(OutboundBatch batch, BrokerAddress to, boolean leads) {
        batch.order(nextOrder++);
        return depart(batch, to, leads);
    }

    private OutboundBatch depart(OutboundBatch batch, BrokerAddress to, boolean leads) {
        at = to;
        atLeader = leads;
        if (batch.session() == null) {
            ProducerSession of = session;
            if (of == null) {
                throw new IllegalStateException("no producer session");
            }
            batch.sequence(of, nextSequence);
            nextSequence = ProducerSession.advance(nextSequence, batch.recordCount());
        }
        inFlight.addLast(batch);
        load = inFlight.size() + again.size();
        return batch;
    }

    /** Removes a batch that has a final result. */
    void remove(OutboundBatch batch) {
        if (!inFlight.remove(batch)) {
            again.remove(batch);
        }
        load = inFlight.size() + again.size();
    }

    void succeeded() {
        failures = 0;
        refusals = 0;
        movesLeft = MOVES_AT_ONCE;
    }

    /** Schedules a retry of the batch, after a pause. */
    void sendAgain(OutboundBatch batch) {
        inFlight.remove(batch);
        if (followsGap(batch)) {
            batch.forgetSequence();
        }
        int at = 0;
        while (at < again.size() && again.get(at).order() < batch.order()) {
            at++;
        }
        again.add(at, batch);
        load = inFlight.size() + again.size();
    }

    /** Counts a batch that was refused for its content. Returns whether to search it for the record at fault. */
    boolean countRefusal() {
        return ++refusals <= MAX_REFUSALS;
    }

    void forgetRefusals() {
        refusals = 0;
    }

    /** Returns whether the batch cannot be written under its session, because a predecessor was not. */
    boolean followsGap(OutboundBatch batch) {
        return broken && batch.order() > brokenAfter;
    }

    int countFailure() {
        return ++failures;
    }

    void pauseUntil(long nanos) {
        paused = true;
        pausedUntilNanos = nanos;
    }

    /** Returns whether a batch before this one has no final result yet. */
    boolean hasEarlier(OutboundBatch batch) {
        return inFlight.stream().anyMatch(each -> each.order() < batch.order())
                || again.stream().anyMatch(each -> each.order() < batch.order());
    }

    /**
     * Marks the session as broken: batches after this position are not written, and cannot be written under the current
     * session.
     */
    void breakAfter(long order) {
        if (!broken || order < brokenAfter) {
            brokenAfter = order;
        }
        broken = true;
        for (OutboundBatch each : again) {
            if (each.order() > brokenAfter) {
                each.forgetSequence();
            }
        }
    }

    boolean isIdle() {
        return inFlight.isEmpty() && again.isEmpty();
    }

    boolean hasAgain() {
        return !again.isEmpty();
    }

    List<OutboundBatch> expired(long nowNanos) {
        List<OutboundBatch> found = new ArrayList<>();
        for (OutboundBatch each : inFlight) {
            if (nowNanos - each.deadlineNanos() >= 0) {
                found.add(each);
            }
        }
        for (OutboundBatch each : again) {
            if (nowNanos - each.deadlineNanos() >= 0) {
                found.add(each);
            }
        }
        return found;
    }

    boolean isInFlight(OutboundBatch batch) {
        return inFlight.contains(batch);
    }

    List<OutboundBatch> all() {
        List<OutboundBatch> all = new ArrayList<>(inFlight);
        all.addAll(again);
        return all;
    }

    int load() {
        return load;
    }
}
