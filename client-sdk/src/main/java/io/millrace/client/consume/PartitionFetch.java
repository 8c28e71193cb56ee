package io.millrace.client.consume;

import com.google.protobuf.ByteString;
import io.millrace.client.transport.BrokerAddress;
import io.millrace.error.Fault;
import io.millrace.member.PartitionId;
import io.millrace.replay.Bookmarks;
import io.millrace.replay.ReadCursor;
import io.millrace.replay.Span;
import io.millrace.v1.FetchResult;
import io.millrace.v1.GroupFence;
import io.millrace.v1.Mark;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * The state of one partition that is being read. Owned by its {@link FetchSession}, and guarded by that session's lock.
 *
 * <p>Each seek increments {@link #life}; responses to requests of an earlier life are discarded.
 */
final class PartitionFetch {
    /**
     * Maximum number of consecutive requests to another broker without a pause: brokers may redirect to each other in a
     * circle.
     */
    private static final int MOVES_AT_ONCE = 2;

    private final PartitionId id;
    private final @Nullable GroupFence fence;
    private final ReadCursor cursor;

    /** The topic of a replay, which a seek does not change; null outside a replay. */
    private final @Nullable ByteString replayedTopicId;

    private long life;

    /** The next offset to request. */
    private long fetchOffset;

    /** The leader epoch of the batch that ends before {@link #fetchOffset}; -1: unknown. */
    private int fetchedEpoch = -1;

    private long askedNanos = Long.MIN_VALUE;
    private long fetchedNanos = Long.MIN_VALUE;
    private boolean requested;
    private boolean caughtUp;
    private boolean paused;

    /** Whether records are kept from the reader, although they were fetched. */
    private boolean held;

    /** Whether the reader does not know of the partition yet. It is not fetched, and reports no failure. */
    private boolean suspended;

    /** Whether a replay has not reached the split of this partition in its parent. */
    private boolean awaitsParent;

    private long nextSplit = Long.MAX_VALUE;
    /** Whether its chunks were discarded to make room. It is fetched again when the reader wants its records. */
    private boolean evicted;

    private boolean wasEvicted;

    /** In a {@link TimeMerge}: the records from the position on that are decoded already. */
    private @Nullable Lookahead lookahead;

    /** The size of the largest batch in the last response that had batches. */
    private int batchBytes;

    /** The topic that the position belongs to; null: no request has named one yet. */
    private @Nullable ByteString topicId;

    private int failures;
    private boolean waiting;
    private long waitUntilNanos;
    private int movesLeft = MOVES_AT_ONCE;

    /** The leader that received the last request; null: that broker was not known to be the leader. */
    private @Nullable BrokerAddress askedLeader;

    /** The follower to which the leader has sent this consumer; null: it reads from the leader. */
    private @Nullable BrokerAddress follower;

    private @Nullable Fault failure;
    private @Nullable Fault trouble;
    private long troubleSinceNanos;
    private long logEnd = -1;

    /** The offset up to which the last response has shown records that the consumer may read. */
    private long readableEnd;

    PartitionFetch(
            PartitionId id, @Nullable ByteString replayedTopicId, Span span, @Nullable GroupFence fence, long logEnd) {
        this.id = id;
        this.replayedTopicId = replayedTopicId;
        this.topicId = replayedTopicId;
        this.cursor = new ReadCursor(span);
        this.fence = fence;
        this.logEnd = logEnd;
        this.fetchOffset = cursor.next();
        this.fetchedEpoch = cursor.leaderEpoch();
        this.caughtUp = replayedTopicId != null && hasReachedEnd();
    }

    Span span() {
        return cursor.span();
    }

    /** Returns whether a replay is caught up in this partition. */
    boolean hasReachedEnd() {
        return cursor.isCaughtUp();
    }

    /** Called when a broker has accepted the position. */
    void checked() {
        cursor.checked();
    }

    /** As {@link ReadCursor#check}. */
    @Nullable
    Fault check(FetchResult result) {
        return cursor.check(id.topic(), fetchOffset, result);
    }

    /** Lets the reader continue at an offset, in spite of the fault that {@link #check} has returned. */
    void acceptGap(long offset) {
        cursor.acceptGap(offset < position());
    }

    boolean endHasMoved() {
        return cursor.endHasMoved();
    }

    /** A replay stores the offset of its start, so that it reports records that expire before it resumes. */
    Mark mark() {
        return cursor.isAtStart() && replayedTopicId == null ? Bookmarks.START : cursor.mark();
    }

    PartitionId id() {
        return id;
    }

    @Nullable
    GroupFence fence() {
        return fence;
    }

    long life() {
        return life;
    }

    long position() {
        return cursor.next();
    }

    long fetchOffset() {
        return fetchOffset;
    }

    int fetchedEpoch() {
        return fetchedEpoch;
    }

    /**
     * Moves to a mark, at most to the stop.
     *
     * @param ofTopic the ID of the topic to which the mark belongs; empty: the one that has the name now
     */
    void seek(Mark mark, ByteString ofTopic) {
        move(mark, ofTopic);
        cursor.resume(mark.getHorizon());
    }

    /**
     * Moves to an offset, at most to the stop, and keeps the horizon.
     *
     * @param acceptsGap whether this is the application's answer to a failure
     */
    void seek(long offset, boolean acceptsGap) {
        if (acceptsGap && failure != null) {
            acceptGap(offset);
        }
        move(Bookmarks.mark(offset, -1), ByteString.EMPTY);
    }

    private void move(Mark mark, ByteString ofTopic) {
        boolean lacksEpoch = Bookmarks.epoch(mark) < 0 && mark.hasNext();
        cursor.seek(mark.getNext(), lacksEpoch ? epochAfter(failure, mark.getNext()) : Bookmarks.epoch(mark));
        if (!mark.hasNext()) {
            cursor.followLogStart();
        }
        restart();
        topicId = replayedTopicId != null || ofTopic.isEmpty() ? replayedTopicId : ofTopic;
    }

    /** Moves to an offset of the same topic, at most to the stop. */
    void seekAfter(@Nullable Fault fault, long offset) {
        cursor.seek(offset, epochAfter(fault, offset));
        restart();
    }

    /** A replay that returns to the intact part of a truncated log keeps its epoch, so that it detects the next truncation. */
    private int epochAfter(@Nullable Fault fault, long offset) {
        boolean isIntact = replayedTopicId != null
                && fault != null
                && fault.isTruncationAt(fetchOffset)
                && fault.detail() instanceof Fault.OffsetRange range
                && offset <= Math.min(position(), range.lostFrom());
        return isIntact ? leaderEpoch() : -1;
    }

    /** Moves to an offset of the same topic, at most to the stop. */
    void seek(long offset) {
        seekAfter(null, offset);
    }

    /** Begins anew after the cursor was moved. */
    private void restart() {
        lookahead = null;
        rewind();
        failures = 0;
        waiting = false;
        failure = null;
        trouble = null;
    }

    /** Makes the next request begin at the position, or after the lookahead. All that was fetched or requested becomes stale. */
    private void rewind() {
        life++;
        fetchOffset = lookahead == null ? position() : lookahead.end();
        fetchedEpoch = lookahead == null ? leaderEpoch() : lookahead.endEpoch();
        requested = false;
        caughtUp = false;
    }

    /** Seeks to the log start, as far as it is known. */
    void seekToStart(long logStart) {
        cursor.skipExpired(logStart);
        restart();
    }

    boolean startHasRisen() {
        return cursor.startHasRisen();
    }

    boolean isAtStart() {
        return cursor.isAtStart();
    }

    void evict() {
        rewind();
        evicted = true;
        wasEvicted = true;
    }

    /** Returns whether its chunks were ever evicted. */
    boolean wasEvicted() {
        return wasEvicted;
    }

    @Nullable
    Lookahead lookahead() {
        return lookahead;
    }

    void setLookahead(@Nullable Lookahead next) {
        lookahead = next;
    }

    /** Returns whether a replay has more to read before its end or, if it follows the topic, before the last known end of the log. */
    boolean hasMoreRecords() {
        return !hasReachedEnd() || position() < Math.min(readableEnd, span().stop());
    }

    int batchBytes() {
        return batchBytes;
    }

    boolean isEvicted() {
        return evicted;
    }

    void readmit() {
        evicted = false;
    }

    void hold(boolean on) {
        held = on;
    }

    boolean isHeld() {
        return held || suspended || awaitsParent;
    }

    void awaitParent(boolean on) {
        awaitsParent = on;
    }

    boolean awaitsParent() {
        return awaitsParent;
    }

    /** Returns whether all records below an offset were delivered, as far as they are in the span. */
    boolean hasPassed(long offset) {
        return position() >= Math.min(offset, span().stop());
    }

    void suspend(boolean on) {
        suspended = on;
    }

    boolean isSuspended() {
        return suspended;
    }

    /** Returns the topic's id of the first request, so that a position is never used in a topic that was created again. */
    ByteString topicId(ByteString cached) {
        if (topicId == null && !cached.isEmpty()) {
            topicId = cached;
        }
        return topicId == null ? cached : topicId;
    }

    @Nullable
    BrokerAddress follower() {
        return follower;
    }

    /** Reads from a follower until the next failure. */
    void readFrom(BrokerAddress replica) {
        follower = replica;
    }

    /** Returns whether the partition should have a request in flight, and has none. */
    boolean needsRequest() {
        return !requested
                && !paused
                && !evicted
                && !suspended
                && failure == null
                && ((fetchOffset < span().stop() && !awaitsParent) || cursor.isUnchecked());
    }

    /**
     * Returns whether to send a request now. This is not allowed during the pause after a failure, unless a new leader
     * is known since.
     */
    boolean mayAsk(long nowNanos, BrokerAddress to, @Nullable BrokerAddress leader) {
        if (!needsRequest()) {
            return false;
        }
        boolean moved = to.equals(leader) && !to.equals(askedLeader);
        return !waiting || nowNanos - waitUntilNanos >= 0 || (moved && movesLeft > 0);
    }

    void asked(BrokerAddress of, boolean leads, long nowNanos) {
        if (waiting) {
            movesLeft = nowNanos - waitUntilNanos >= 0 ? Math.max(movesLeft, 1) : movesLeft - 1;
        }
        askedLeader = leads ? of : null;
        askedNanos = nowNanos;
        requested = true;
        waiting = false;
    }

    /** Called when the request has a response, or is lost. */
    void answered() {
        requested = false;
    }

    /** Returns whether the last response reached the end, so that the next request may have to wait. */
    boolean isCaughtUp() {
        return caughtUp && !cursor.isUnchecked() && (!span().stops() || trouble == null);
    }

    void fetched(long nextOffset, int epoch, int largestBatchBytes, long end, long readableEnd, long nowNanos) {
        batchBytes = largestBatchBytes;
        this.readableEnd = readableEnd;
        fetchedNanos = nowNanos;
        fetchOffset = nextOffset;
        fetchedEpoch = epoch;
        caughtUp = nextOffset >= end;
        settle(end);
    }

    void nothingNew() {
        readableEnd = Math.min(readableEnd, fetchOffset);
        caughtUp = true;
        settle(Math.max(logEnd, fetchOffset));
    }

    /** A full response has no records of a partition that is behind. */
    void fetchedNothing(long end, long readableEnd) {
        this.readableEnd = readableEnd;
        caughtUp = fetchOffset >= readableEnd;
        settle(end);
    }

    /** Returns whether a response or the plan of a replay has shown that there are records to fetch. */
    boolean hasKnownBacklog() {
        return !awaitsParent && fetchOffset < (logEnd < 0 ? span().to().getNext() : Math.min(logEnd, span().stop()));
    }

    /** Orders partitions by how long they have waited for a request, and then for records. */
    static Comparator<PartitionFetch> longestWaitingFirst() {
        return Comparator.<PartitionFetch>comparingLong(each -> each.askedNanos)
                .thenComparingLong(each -> each.fetchedNanos);
    }

    private void settle(long end) {
        logEnd = end;
        cursor.fetched();
        failures = 0;
        movesLeft = MOVES_AT_ONCE;
        trouble = null;
    }

    /** @param epoch of the batch that has moved the position, even if it has no records */
    void advance(long nextOffset, int epoch) {
        cursor.advance(nextOffset, epoch);
    }

    int countFailure(Fault why, long nowNanos) {
        if (trouble == null) {
            troubleSinceNanos = nowNanos;
        }
        follower = null;
        trouble = why;
        return ++failures;
    }

    void waitUntil(long nanos) {
        waiting = true;
        waitUntilNanos = nanos;
    }

    /** Returns when the pause of this partition ends; {@code otherwise} if it has no pause. */
    long waitsUntilNanos(long nowNanos, long otherwise) {
        return waiting && !requested && waitUntilNanos - nowNanos > 0 ? waitUntilNanos : otherwise;
    }

    /** Stops reading at the position until the next seek. */
    void fail(Fault why) {
        lookahead = null;
        rewind();
        failure = why;
    }

    @Nullable
    Fault failure() {
        return failure;
    }

    /** Returns why no records arrive, if the cause may be temporary. */
    @Nullable
    Fault trouble() {
        return trouble;
    }

    /** Returns the trouble if it has lasted for at least this long. */
    @Nullable
    Fault lastingTrouble(long nowNanos, long lastsNanos) {
        return trouble != null && nowNanos - troubleSinceNanos >= lastsNanos ? trouble : null;
    }

    void pause(boolean on) {
        paused = on;
    }

    /** Returns the end of the partition; -1: unknown. */
    long logEnd() {
        return logEnd;
    }

    /** Returns the leader epoch of the batch before the position; -1: unknown. */
    int leaderEpoch() {
        return cursor.leaderEpoch();
    }

    /** Notes that another partition waits until this one has passed an offset. */
    void noteSplit(long offset) {
        nextSplit = Math.min(nextSplit, Math.min(offset, span().stop()));
    }

    void forgetSplit() {
        nextSplit = Long.MAX_VALUE;
    }

    /** Returns the lowest position at which another partition begins. Only the polling thread changes it. */
    long nextSplit() {
        return nextSplit;
    }
}
