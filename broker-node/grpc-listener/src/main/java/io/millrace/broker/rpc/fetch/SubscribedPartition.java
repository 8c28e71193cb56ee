package io.millrace.broker.rpc.fetch;

import io.millrace.v1.CommitPart;
import org.jspecify.annotations.Nullable;

/** The progress of a subscription in one partition. Used by one thread at a time. */
final class SubscribedPartition {
    private final int number;
    private final long ownerEpoch;
    private final long end;
    private long next;
    private int leaderEpoch = -1;
    private boolean hasMoved;
    private @Nullable Long failingSinceNanos;

    /**
     * @param ownerEpoch owner epoch of the subscription's group; 0: there is no group
     * @param end the offset at which the subscription ends
     */
    SubscribedPartition(int number, long ownerEpoch, long next, long end) {
        this.number = number;
        this.ownerEpoch = ownerEpoch;
        this.next = next;
        this.end = end;
    }

    int number() {
        return number;
    }

    long ownerEpoch() {
        return ownerEpoch;
    }

    /** Returns the next offset to read. */
    long next() {
        return next;
    }

    /** Returns the offset at which the subscription ends; {@link Long#MAX_VALUE}: never. */
    long end() {
        return end;
    }

    boolean isDone() {
        return next >= end;
    }

    boolean wants(long offset) {
        return offset >= next && offset < end;
    }

    /** Notes that all records below an offset were read. {@code epoch}: leader epoch of the last of them. */
    void readUpTo(long offset, int epoch) {
        long reached = Math.min(offset, end);
        if (reached > next) {
            next = reached;
            leaderEpoch = epoch;
            hasMoved = true;
        }
    }

    /** Whether the next offset was reached by reading. */
    boolean hasRead() {
        return leaderEpoch >= 0;
    }

    /** Returns the position if it has moved since the last call; null: it has not. */
    @Nullable
    CommitPart moved(String topic) {
        if (!hasMoved) {
            return null;
        }
        hasMoved = false;
        return CommitPart.newBuilder()
                .setTopic(topic)
                .setPartition(number)
                .setOwnerEpoch(ownerEpoch)
                .setPosition(next)
                .setLeaderEpoch(leaderEpoch)
                .build();
    }

    void served() {
        failingSinceNanos = null;
    }

    /** Notes a failed read, and returns how long reads of the partition have been failing. */
    long failed(long nowNanos) {
        if (failingSinceNanos == null) {
            failingSinceNanos = nowNanos;
        }
        return nowNanos - failingSinceNanos;
    }
}
