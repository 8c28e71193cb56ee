package io.millrace.client.consume;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.client.cluster.ClusterView;
import io.millrace.client.transport.TalkStream;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.MessageArrays;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.GroupFence;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Fetches records of partitions ahead of the one thread that polls. A partition has at most one request in flight. A
 * network thread sends the next one when the response has arrived, if the limit on fetched and requested bytes allows
 * it.
 *
 * <p>One lock guards all state and is held briefly; the polling thread decodes batches outside of it. Only one thread
 * at a time may call the methods, except {@link #wakeup} and {@link #close}, which any thread may call.
 */
public final class FetchSession implements AutoCloseable {
    private static final long LONGEST_WAIT_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    private final ClusterView cluster;
    private final FetchSettings settings;
    private final LongSupplier nanos;
    private final ChunkDecoder decoder = new ChunkDecoder();
    private final MessageArrays arrays = new MessageArrays();
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition arrived = lock.newCondition();

    @GuardedBy("lock")
    private final Map<PartitionId, PartitionFetch> partitions = new LinkedHashMap<>();

    @GuardedBy("lock")
    private final Prefetched prefetched;

    @GuardedBy("lock")
    private final FetchRequests requests;

    @GuardedBy("lock")
    private final FetchAnswers answers;

    @GuardedBy("lock")
    private boolean wokenUp;

    @GuardedBy("lock")
    private boolean closed;

    private final ClusterView.Listener listener = new ClusterView.Listener() {
        @Override
        public void onChanged(String topic) {
            // The caller may hold other locks here; onRenewed is sufficient.
        }

        @Override
        public void onRenewed() {
            FetchSession.this.onRenewed();
        }
    };

    public FetchSession(ClusterView cluster, FetchSettings settings, LongSupplier nanos, RandomGenerator random) {
        this.cluster = cluster;
        this.settings = settings;
        this.nanos = nanos;
        this.prefetched = new Prefetched(settings.prefetchBytes());
        this.answers = new FetchAnswers(cluster, settings, prefetched, arrays, random);
        this.requests = new FetchRequests(
                cluster,
                settings,
                prefetched,
                random,
                (lane, number) -> cluster.connection(lane.broker()).openFetch(arrays, new Listener(lane, number)));
        cluster.listen(listener);
    }

    /** Wakes a waiting poll so that it sends its requests again: a new leader may be known. */
    private void onRenewed() {
        lock.lock();
        try {
            arrived.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Starts reading a partition at an offset. If the partition is being read already, this replaces its state. */
    public void add(PartitionId id, long position, @Nullable GroupFence fence) {
        lock.lock();
        try {
            remove(id);
            partitions.put(id, new PartitionFetch(id, fence, position));
        } finally {
            lock.unlock();
        }
    }

    /** Stops reading all partitions except these, and discards what was fetched of the others. */
    public void retain(Set<PartitionId> kept) {
        lock.lock();
        try {
            for (PartitionId each : List.copyOf(partitions.keySet())) {
                if (!kept.contains(each)) {
                    remove(each);
                }
            }
        } finally {
            lock.unlock();
        }
    }

    /** Stops reading a partition. */
    public void drop(PartitionId id) {
        lock.lock();
        try {
            remove(id);
        } finally {
            lock.unlock();
        }
    }

    /** Returns why reading of the partition cannot continue; {@link #poll} throws the same fault. */
    public @Nullable Fault failure(PartitionId id) {
        lock.lock();
        try {
            return of(id).failure();
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private void remove(PartitionId id) {
        PartitionFetch gone = partitions.remove(id);
        if (gone != null) {
            gone.seek(gone.position());
            prefetched.dropStale();
        }
    }

    public void seek(PartitionId id, long offset) {
        lock.lock();
        try {
            of(id).seek(offset);
            prefetched.dropStale();
        } finally {
            lock.unlock();
        }
    }

    public void pause(PartitionId id, boolean on) {
        lock.lock();
        try {
            of(id).pause(on);
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private PartitionFetch of(PartitionId id) {
        PartitionFetch found = partitions.get(id);
        if (found == null) {
            throw new IllegalArgumentException(id + " is not assigned");
        }
        return found;
    }

    /** Returns the next offset that {@link #poll} delivers. */
    public long position(PartitionId id) {
        lock.lock();
        try {
            return of(id).position();
        } finally {
            lock.unlock();
        }
    }

    /** Returns the leader epoch of the last delivered record; -1: none. */
    public int leaderEpoch(PartitionId id) {
        lock.lock();
        try {
            return of(id).leaderEpoch();
        } finally {
            lock.unlock();
        }
    }

    /** Returns the end of the partition according to the last response; -1: there was no response yet. */
    public long logEnd(PartitionId id) {
        lock.lock();
        try {
            return of(id).logEnd();
        } finally {
            lock.unlock();
        }
    }

    /** Returns why the partition delivers no records now, if the cause may be temporary. */
    public @Nullable Fault trouble(PartitionId id) {
        lock.lock();
        try {
            return of(id).trouble();
        } finally {
            lock.unlock();
        }
    }

    /** Makes a waiting poll, or else the next one, return. */
    public void wakeup() {
        lock.lock();
        try {
            wokenUp = true;
            arrived.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /**
     * Delivers available records, at most {@code maxRecords}; waits for the first one.
     *
     * @return the number of records; 0: the timeout has passed, or {@link #wakeup} was called
     * @throws FaultException if a partition cannot be read any more; no record was delivered in this case
     */
    public int poll(int maxRecords, long timeoutNanos, RecordSink sink) {
        long deadline = nanos.getAsLong() + timeoutNanos;
        int count = 0;
        while (count < maxRecords) {
            FetchedChunk chunk = next(count == 0 ? deadline : nanos.getAsLong(), count > 0);
            if (chunk == null) {
                break;
            }
            count += handOut(chunk, maxRecords - count, sink);
        }
        return count;
    }

    private int handOut(FetchedChunk chunk, int max, RecordSink sink) {
        ChunkDecoder.Progress progress = decoder.decode(position(chunk), max, sink);
        lock.lock();
        try {
            PartitionFetch partition = chunk.partition();
            if (progress.leaderEpoch() >= 0) {
                partition.handedOut(progress.position(), progress.leaderEpoch());
            } else {
                partition.skippedTo(progress.position());
            }
            if (progress.fault() != null) {
                partition.fail(progress.fault());
            }
            if (progress.atEnd()) {
                decoder.drop();
                prefetched.drop(chunk);
                ask();
            }
        } finally {
            lock.unlock();
        }
        return progress.records();
    }

    private long position(FetchedChunk chunk) {
        lock.lock();
        try {
            return chunk.partition().position();
        } finally {
            lock.unlock();
        }
    }

    /** Returns the chunk to deliver next; {@code null}: none arrived before the deadline. */
    private @Nullable FetchedChunk next(long deadline, boolean someHandedOut) {
        lock.lock();
        try {
            while (true) {
                FetchedChunk current = current();
                if (current != null) {
                    return current;
                }
                if (someHandedOut) {
                    return null;
                }
                throwFailure();
                if (closed) {
                    throw Faults.failed(ErrorCode.CANCELLED, "consumer", "the consumer is closed");
                }
                long now = nanos.getAsLong();
                throwLastingTrouble(now);
                requests.giveUpSilent(now);
                ask();
                if (wokenUp || deadline - now <= 0) {
                    wokenUp = false;
                    return null;
                }
                if (partitions.values().stream().allMatch(PartitionFetch::isCaughtUp)) {
                    arrays.clear();
                }
                arrived.awaitNanos(Math.min(deadline - now, untilNextStep(now)));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Faults.failed(ErrorCode.CANCELLED, "consumer", "interrupted while waiting for records", e);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns the open chunk, or else the next one that has batches. If a chunk has a fault instead, this becomes the
     * failure of its partition.
     */
    @GuardedBy("lock")
    private @Nullable FetchedChunk current() {
        FetchedChunk open = decoder.chunk();
        if (open != null) {
            if (!open.isStale()) {
                return open;
            }
            decoder.drop();
            prefetched.drop(open);
        }
        for (FetchedChunk each = prefetched.next(); each != null; each = prefetched.next()) {
            if (each.fault() != null) {
                each.partition().fail(each.fault());
            } else {
                decoder.open(each);
                return each;
            }
        }
        return null;
    }

    @GuardedBy("lock")
    private void throwFailure() {
        for (PartitionFetch each : partitions.values()) {
            Fault failure = each.failure();
            if (failure != null) {
                throw failure.asException();
            }
        }
    }

    @GuardedBy("lock")
    private void throwLastingTrouble(long now) {
        if (settings.troubleNanos() == 0) {
            return;
        }
        for (PartitionFetch each : partitions.values()) {
            Fault lasting = each.lastingTrouble(now, settings.troubleNanos());
            if (lasting != null) {
                throw lasting.asException();
            }
        }
    }

    /** Returns the time until the next pause or retry ends. */
    @GuardedBy("lock")
    private long untilNextStep(long now) {
        long until = requests.pausesUntilNanos(now, now + LONGEST_WAIT_NANOS);
        for (PartitionFetch each : partitions.values()) {
            long next = each.waitsUntilNanos(now, until);
            until = next - until < 0 ? next : until;
        }
        return Math.max(1, until - now);
    }

    /** Sends all requests that may be sent now. */
    @GuardedBy("lock")
    private void ask() {
        if (!closed) {
            requests.ask(partitions.values(), nanos.getAsLong());
        }
    }

    // ---- responses, on network threads

    private void onResponse(FetchLane lane, long stream, FetchResponse response) {
        lock.lock();
        try {
            FetchLane.Asked asked = lane.answered(stream, response.getRequestId());
            if (asked != null) {
                answers.take(lane, asked, response, nanos.getAsLong());
                ask();
                arrived.signalAll();
            }
        } finally {
            lock.unlock();
        }
    }

    private void onClosed(FetchLane lane, long stream, Fault why) {
        lock.lock();
        try {
            List<FetchLane.Asked> lost = lane.closed(stream);
            if (!closed) {
                answers.lose(lane, lost, why, nanos.getAsLong());
                arrived.signalAll();
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void close() {
        cluster.unlisten(listener);
        lock.lock();
        try {
            closed = true;
            requests.close();
            prefetched.clear();
            arrived.signalAll();
        } finally {
            lock.unlock();
        }
    }

    /** Called on network threads, one call at a time for each stream. */
    private final class Listener implements TalkStream.Listener<FetchResponse> {
        private final FetchLane lane;
        private final long number;

        Listener(FetchLane lane, long number) {
            this.lane = lane;
            this.number = number;
        }

        @Override
        public void onMessage(FetchResponse response) {
            FetchSession.this.onResponse(lane, number, response);
        }

        @Override
        public void onClosed(Fault why) {
            FetchSession.this.onClosed(lane, number, why);
        }
    }
}
