package io.millrace.client.consume;

import com.google.protobuf.ByteString;
import io.millrace.client.transport.BrokerAddress;
import io.millrace.error.Fault;
import io.millrace.member.PartitionId;
import io.millrace.replay.Bookmarks;
import io.millrace.replay.Span;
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
    private final Span span;

    /** The topic of a replay, which a seek does not change; null outside a replay. */
    private final @Nullable ByteString replayedTopicId;

    private long life;

    /** The next offset to deliver. */
    private long position;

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

    /** Whether the position must be accepted by a broker before it counts as the end of a replay. */
    private boolean unchecked;

    /** Whether its chunks were discarded to make room. It is fetched again when the reader wants its records. */
    private boolean evicted;

    /** Whether reading begins at the log start, and no response has shown where that is. */
    private boolean atStart;

    /** Whether records have expired before the first fetch from the log start. */
    private boolean startHasRisen;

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
    private int leaderEpoch = -1;

    PartitionFetch(
            PartitionId id, @Nullable ByteString replayedTopicId, Span span, @Nullable GroupFence fence, long logEnd) {
        this.id = id;
        this.replayedTopicId = replayedTopicId;
        this.topicId = replayedTopicId;
        this.span = span;
        this.fence = fence;
        this.logEnd = logEnd;
        this.position = span.from().getNext();
        this.fetchOffset = position;
        this.leaderEpoch = Bookmarks.epoch(span.from());
        this.fetchedEpoch = leaderEpoch;
        this.atStart = span.isFromStart();
        this.unchecked = span.needsFetch();
        this.caughtUp = replayedTopicId != null && hasReachedEnd();
    }

    Span span() {
        return span;
    }

    /** Returns whether a replay is caught up in this partition. */
    boolean hasReachedEnd() {
        return position >= span.to().getNext() && !unchecked;
    }

    /** Called when a broker has accepted the position. */
    void checked() {
        unchecked = false;
    }

    /** A replay stores the offset of its start, so that it reports records that expire before it resumes. */
    Mark mark() {
        return atStart && replayedTopicId == null ? Bookmarks.START : span.mark(position, leaderEpoch);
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
        return position;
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
        seekAfter(failure, mark.getNext());
        leaderEpoch = Bookmarks.epoch(mark) < 0 && mark.hasNext() ? leaderEpoch : Bookmarks.epoch(mark);
        fetchedEpoch = leaderEpoch;
        atStart = !mark.hasNext() && position < span.stop();
        topicId = replayedTopicId != null || ofTopic.isEmpty() ? replayedTopicId : ofTopic;
    }

    /** A replay that returns to the intact part of a truncated log keeps its epoch, so that it detects the next truncation. */
    void seekAfter(@Nullable Fault fault, long offset) {
        boolean isIntact = replayedTopicId != null
                && fault != null
                && fault.isTruncationAt(fetchOffset)
                && fault.detail() instanceof Fault.OffsetRange range
                && offset <= Math.min(position, range.lostFrom());
        int epoch = isIntact ? leaderEpoch : -1;
        seek(offset);
        leaderEpoch = epoch;
        fetchedEpoch = epoch;
    }

    /** Moves to an offset of the same topic, at most to the stop. */
    void seek(long offset) {
        position = Math.min(offset, span.stop());
        leaderEpoch = -1;
        rewind();
        failures = 0;
        waiting = false;
        failure = null;
        trouble = null;
        atStart = false;
        unchecked = false;
    }

    /** Makes the next request begin at the position. All that was fetched or requested becomes stale. */
    private void rewind() {
        life++;
        fetchOffset = position;
        fetchedEpoch = leaderEpoch;
        requested = false;
        caughtUp = false;
    }

    /** Seeks to the log start, as far as it is known. */
    void seekToStart(long logStart) {
        seek(logStart);
        atStart = position < span.stop();
        startHasRisen = true;
    }

    boolean startHasRisen() {
        return startHasRisen;
    }

    boolean isAtStart() {
        return atStart;
    }

    void evict() {
        rewind();
        evicted = true;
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
        return held || suspended;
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
                && (fetchOffset < span.stop() || unchecked);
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
        return caughtUp && !unchecked && (!span.stops() || trouble == null);
    }

    void fetched(long nextOffset, int epoch, long end, long nowNanos) {
        fetchedNanos = nowNanos;
        fetchOffset = nextOffset;
        fetchedEpoch = epoch;
        caughtUp = nextOffset >= end;
        settle(end);
    }

    void nothingNew() {
        caughtUp = true;
        settle(Math.max(logEnd, fetchOffset));
    }

    /** A full response has no records of a partition that is behind. */
    void fetchedNothing(long end, long readableEnd) {
        caughtUp = fetchOffset >= readableEnd;
        settle(end);
    }

    /** Returns whether a response or the plan of a replay has shown that there are records to fetch. */
    boolean hasKnownBacklog() {
        return fetchOffset < (logEnd < 0 ? span.to().getNext() : Math.min(logEnd, span.stop()));
    }

    /** Orders partitions by how long they have waited for a request, and then for records. */
    static Comparator<PartitionFetch> longestWaitingFirst() {
        return Comparator.<PartitionFetch>comparingLong(each -> each.askedNanos)
                .thenComparingLong(each -> each.fetchedNanos);
    }

    private void settle(long end) {
        logEnd = end;
        atStart = false;
        failures = 0;
        movesLeft = MOVES_AT_ONCE;
        trouble = null;
    }

    /** @param epoch of the batch that has moved the position, even if it has no records */
    void advance(long nextOffset, int epoch) {
        if (nextOffset > position) {
            position = nextOffset;
            leaderEpoch = epoch;
        }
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
        return leaderEpoch;
    }
}
