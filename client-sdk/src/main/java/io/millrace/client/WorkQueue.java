package io.millrace.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.client.consume.PartitionId;
import io.millrace.client.lanes.Item;
import io.millrace.client.lanes.Lanes;
import io.millrace.client.lanes.ParkedLane;
import io.millrace.client.lanes.Poison;
import io.millrace.client.lanes.Progress;
import io.millrace.client.lanes.Retries;
import io.millrace.client.lanes.Track;
import io.millrace.client.member.InProgress;
import io.millrace.time.Time;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Passes the records of a subscription from its reader to its workers, in the order of its {@link Lanes}. The one
 * reader waits for free capacity, and the workers wait for records. Thread safe: it has one lock, which is held
 * briefly.
 */
final class WorkQueue implements Handling {
    private final int maxRecords;
    private final long maxBytes;
    private final Time time;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition work = lock.newCondition();
    private final Condition eased = lock.newCondition();

    @GuardedBy("lock")
    private final Lanes<ConsumerRecord> lanes;

    @GuardedBy("lock")
    private final Map<TopicPartition, Track<ConsumerRecord>> tracks = new TreeMap<>();

    /** Partitions that this client does not own any more, while some of their records are still being handled. */
    @GuardedBy("lock")
    private final Map<TopicPartition, Track<ConsumerRecord>> dropped = new TreeMap<>();

    @GuardedBy("lock")
    private boolean calledOff;

    @GuardedBy("lock")
    private boolean ended;

    /** Called when a partition that must be released has no running handlers any more. */
    private volatile Runnable onQuiet = () -> {};

    /**
     * @param maxRecords maximum number of records in memory
     * @param maxBytes reading pauses at this size; the records that were read last may exceed it
     */
    WorkQueue(int maxRecords, long maxBytes, Retries retries, Time time, RandomGenerator random) {
        this.maxRecords = maxRecords;
        this.maxBytes = maxBytes;
        this.time = time;
        this.lanes = new Lanes<>(retries, random);
    }

    // ---- for the reader

    void onQuiet(Runnable listener) {
        onQuiet = listener;
    }

    @Override
    public void open(TopicPartition partition, Progress from, long readFrom) {
        lock.lock();
        try {
            Track<ConsumerRecord> track = lanes.open(from);
            lanes.reached(track, readFrom);
            tracks.put(partition, track);
        } finally {
            lock.unlock();
        }
    }

    void add(List<ConsumerRecord> records) {
        lock.lock();
        try {
            for (ConsumerRecord each : records) {
                Track<ConsumerRecord> track = tracks.get(each.topicPartition());
                if (track != null) {
                    lanes.take(track, each.offset(), each.key(), each, bytes(each));
                }
            }
            work.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private static int bytes(ConsumerRecord record) {
        byte[] key = record.key();
        byte[] value = record.value();
        return (key == null ? 0 : key.length) + (value == null ? 0 : value.length);
    }

    @GuardedBy("lock")
    private Track<ConsumerRecord> track(TopicPartition partition) {
        Track<ConsumerRecord> found = tracks.get(partition);
        if (found == null) {
            throw new IllegalStateException(partition + " is not being processed");
        }
        return found;
    }

    /**
     * Returns how many more records the queue accepts. Waits while there is little capacity, until the timeout or
     * {@link #callOff}.
     */
    int awaitRoom(long timeoutNanos) {
        lock.lock();
        try {
            long left = timeoutNanos;
            while (!isEased() && left > 0 && !calledOff) {
                left = eased.awaitNanos(left);
            }
            calledOff = false;
            return isEased() ? maxRecords - lanes.heldRecords() : 0;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return 0;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Requires a quarter of the capacity to be free, and not only one place: fetching few records at a time is
     * expensive.
     */
    @GuardedBy("lock")
    private boolean isEased() {
        return lanes.heldRecords() <= maxRecords - (maxRecords + 3) / 4 && lanes.heldBytes() < maxBytes;
    }

    /** Makes a waiting {@link #awaitRoom}, or else the next one, return. */
    void callOff() {
        lock.lock();
        try {
            calledOff = true;
            eased.signalAll();
        } finally {
            lock.unlock();
        }
    }

    @Override
    public Progress progress(TopicPartition partition, long readTo) {
        lock.lock();
        try {
            Track<ConsumerRecord> track = track(partition);
            lanes.reached(track, readTo);
            return lanes.progress(track);
        } finally {
            lock.unlock();
        }
    }

    /** Returns the number of records of parked keys for which only the offset is kept. */
    int left(TopicPartition partition) {
        lock.lock();
        try {
            Track<ConsumerRecord> track = tracks.get(partition);
            return track == null ? 0 : lanes.left(track);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Resumes a parked key.
     *
     * @param skip true: without the record that failed
     * @return the offset at which to read again; empty: there is nothing to read again, or the key is not parked any
     *     more
     */
    OptionalLong resume(TopicPartition partition, long offset, boolean skip) {
        lock.lock();
        try {
            Track<ConsumerRecord> track = tracks.get(partition);
            if (track == null || lanes.parked(track).stream().noneMatch(each -> each.offset() == offset)) {
                return OptionalLong.empty();
            }
            return lanes.resume(track, offset, skip);
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void retire(TopicPartition partition) {
        lock.lock();
        try {
            lanes.retire(track(partition));
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void drop(TopicPartition partition) {
        lock.lock();
        try {
            Track<ConsumerRecord> track = tracks.remove(partition);
            if (track != null) {
                lanes.retire(track);
                dropped.put(partition, track);
            }
        } finally {
            lock.unlock();
        }
    }

    @Override
    public boolean isQuiet(TopicPartition partition) {
        lock.lock();
        try {
            Track<ConsumerRecord> former = dropped.get(partition);
            if (former != null && !lanes.isQuiet(former)) {
                return false;
            }
            dropped.remove(partition);
            Track<ConsumerRecord> track = tracks.get(partition);
            return track == null || lanes.isQuiet(track);
        } finally {
            lock.unlock();
        }
    }

    /** Stops delivering records to workers. Running handlers may finish. */
    void retire() {
        lock.lock();
        try {
            tracks.values().forEach(lanes::retire);
        } finally {
            lock.unlock();
        }
    }

    /** Waits until no handler is running, at most for the timeout; returns false if one still is. */
    boolean awaitQuiet(long timeoutNanos) {
        lock.lock();
        try {
            long left = timeoutNanos;
            while (!isQuiet() && left > 0) {
                left = eased.awaitNanos(left);
            }
            return isQuiet();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private boolean isQuiet() {
        return isQuiet(tracks.values()) && isQuiet(dropped.values());
    }

    @GuardedBy("lock")
    private boolean isQuiet(Collection<Track<ConsumerRecord>> some) {
        for (Track<ConsumerRecord> each : some) {
            if (!lanes.isQuiet(each)) {
                return false;
            }
        }
        return true;
    }

    /** Ends the workers: {@link #take} returns {@code null} from now on. */
    void end() {
        lock.lock();
        try {
            ended = true;
            work.signalAll();
        } finally {
            lock.unlock();
        }
    }

    // ---- for workers

    /** Waits for the next record to handle and returns it; {@code null}: the queue has ended. */
    @Nullable
    Item<ConsumerRecord> take() {
        lock.lock();
        try {
            while (!ended) {
                long now = time.nanos();
                Item<ConsumerRecord> next = lanes.next(now);
                if (next != null) {
                    return next;
                }
                time.await(lock, work, lanes.pauseNanos(now).orElse(Long.MAX_VALUE));
            }
            return null;
        } catch (InterruptedException e) {
            return null;
        } finally {
            lock.unlock();
        }
    }

    void finished(Item<ConsumerRecord> item) {
        boolean isLast;
        lock.lock();
        try {
            lanes.finished(item);
            isLast = hasEnded(item);
        } finally {
            lock.unlock();
        }
        tellReader(isLast);
    }

    /**
     * Returns true if the record is retried, false if it has failed permanently. In the latter case the caller must
     * finish or park it.
     */
    boolean failed(Item<ConsumerRecord> item, boolean hopeless) {
        boolean isLast;
        lock.lock();
        try {
            if (!lanes.failed(item, hopeless, time.nanos())) {
                return false;
            }
            isLast = hasEnded(item);
        } finally {
            lock.unlock();
        }
        tellReader(isLast);
        return true;
    }

    void park(Item<ConsumerRecord> item, String error) {
        boolean isLast;
        lock.lock();
        try {
            lanes.park(item, new Poison(item.failures(), error, time.instant()));
            isLast = hasEnded(item);
        } finally {
            lock.unlock();
        }
        tellReader(isLast);
    }

    /**
     * Called when the handling of a record has ended. Returns true if it was the last running one of a partition that
     * must be released.
     */
    @GuardedBy("lock")
    private boolean hasEnded(Item<ConsumerRecord> item) {
        eased.signalAll();
        return lanes.isLast(item);
    }

    private void tellReader(boolean isLast) {
        if (isLast) {
            onQuiet.run();
        }
    }

    // ---- for any thread

    /** Returns the number of records that are being handled, and the age of the oldest one, by partition. */
    Map<PartitionId, InProgress> inHand() {
        lock.lock();
        try {
            long now = time.nanos();
            Map<PartitionId, InProgress> hands = new HashMap<>();
            tracks.forEach((partition, track) -> {
                int running = lanes.running(track);
                if (running > 0) {
                    long oldest = TimeUnit.NANOSECONDS.toMillis(now - lanes.oldestNanos(track, now));
                    hands.put(
                            new PartitionId(partition.topic(), partition.partition()), new InProgress(running, oldest));
                }
            });
            return hands;
        } finally {
            lock.unlock();
        }
    }

    int inFlight() {
        lock.lock();
        try {
            return lanes.heldRecords();
        } finally {
            lock.unlock();
        }
    }

    List<ParkedKey> parked() {
        lock.lock();
        try {
            List<ParkedKey> all = new ArrayList<>();
            tracks.forEach((partition, track) -> lanes.parked(track).forEach(each -> all.add(parked(partition, each))));
            return all;
        } finally {
            lock.unlock();
        }
    }

    private static ParkedKey parked(TopicPartition partition, ParkedLane lane) {
        return new ParkedKey(
                partition,
                lane.offset(),
                lane.key() == null ? null : lane.key().array().clone(),
                lane.poison().failures(),
                lane.poison().error(),
                lane.poison().since(),
                lane.waiting());
    }
}
