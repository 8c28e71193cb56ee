package io.millrace.client.lanes;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Schedules records, the oldest first, with at most one of each key at a time. The next record of a key follows when
 * the previous one is finished. A failed record is retried after a pause. Meanwhile its key waits, and other keys
 * continue. A record that has failed permanently parks its key. Records of parked keys are not kept in memory but read
 * again later. The position of the partition does not pass them.
 *
 * <p>A record passes through {@link #take} → {@link #next} → {@link #finished}, {@link #failed} or {@link #park}. It
 * uses no threads or clocks; for one thread at a time.
 */
public final class Lanes<R> {
    private final Retries retries;
    private final RandomGenerator random;
    private final PriorityQueue<Lane<R>> ready =
            new PriorityQueue<>(Comparator.comparingLong((Lane<R> each) -> each.head().number));
    private final PriorityQueue<Lane<R>> pausing =
            new PriorityQueue<>((a, b) -> Long.signum(a.resumeNanos - b.resumeNanos));
    private long taken;
    private int heldRecords;
    private long heldBytes;

    public Lanes(Retries retries, RandomGenerator random) {
        this.retries = retries;
        this.random = random;
    }

    /** Starts a partition, which must be read from the position of its progress on. */
    public Track<R> open(Progress from) {
        return new Track<>(from);
    }

    /** Adds a record that was read, with its size in bytes. Ignores a record that is finished or in memory already. */
    public void take(Track<R> track, long offset, byte @Nullable [] key, R record, int bytes) {
        if (track.retired || !track.frontier.admit(offset)) {
            return;
        }
        Lane<R> lane = lane(track, key);
        if (lane.poison != null) {
            lane.behind.add(offset);
            track.left++;
            return;
        }
        lane.items.add(new Item<>(lane, taken++, offset, record, bytes));
        heldRecords++;
        heldBytes += bytes;
        if (lane.items.size() == 1) {
            ready.add(lane);
        }
    }

    private Lane<R> lane(Track<R> track, byte @Nullable [] key) {
        return key == null
                ? new Lane<>(track, null)
                : track.lanes.computeIfAbsent(ByteBuffer.wrap(key), each -> new Lane<>(track, each));
    }

    /** Called when reading has passed all offsets below the position. */
    public void reached(Track<R> track, long position) {
        if (!track.retired) {
            track.frontier.reached(position);
        }
    }

    /** Returns the next record to handle; {@code null}: none is ready. */
    public @Nullable Item<R> next(long nowNanos) {
        while (!pausing.isEmpty() && pausing.element().resumeNanos - nowNanos <= 0) {
            ready.add(pausing.remove());
        }
        Lane<R> lane = ready.poll();
        if (lane == null) {
            return null;
        }
        Item<R> item = lane.head();
        item.beganNanos = nowNanos;
        lane.running = true;
        lane.track.running.add(item);
        return item;
    }

    /** Returns how long {@link #next} returns {@code null} if nothing else happens; empty: forever. */
    public OptionalLong pauseNanos(long nowNanos) {
        if (!ready.isEmpty()) {
            return OptionalLong.of(0);
        }
        return pausing.isEmpty()
                ? OptionalLong.empty()
                : OptionalLong.of(Math.max(0, pausing.element().resumeNanos - nowNanos));
    }

    public void finished(Item<R> item) {
        Lane<R> lane = stop(item);
        Track<R> track = lane.track;
        release(lane.items.remove());
        track.frontier.finish(item.offset);
        if (!lane.items.isEmpty()) {
            ready.add(lane);
        } else if (lane.key != null) {
            track.lanes.remove(lane.key);
        }
    }

    /**
     * Called when the handler has failed. Returns true if the record is retried, or if the partition is not handled
     * here any more. Returns false after the last attempt: the record still counts as running, and the caller must
     * finish or park it.
     *
     * @param hopeless whether another attempt would fail as well
     */
    public boolean failed(Item<R> item, boolean hopeless, long nowNanos) {
        item.failures++;
        Lane<R> lane = item.lane;
        if (lane.track.retired) {
            stop(item);
            drop(lane);
            return true;
        }
        if (hopeless || item.failures >= retries.attempts()) {
            return false;
        }
        stop(item);
        lane.resumeNanos = nowNanos + retries.backoff().nanos(item.failures, random);
        pausing.add(lane);
        return true;
    }

    /** Parks the key of a record, and removes its records from memory. */
    public void park(Item<R> item, Poison why) {
        Lane<R> lane = stop(item);
        Track<R> track = lane.track;
        for (Item<R> each : lane.items) {
            lane.behind.add(each.offset);
        }
        track.left += lane.items.size();
        drop(lane);
        lane.poison = why;
        track.parked.put(item.offset, lane);
    }

    private Lane<R> stop(Item<R> item) {
        Lane<R> lane = item.lane;
        if (!lane.running || lane.head() != item) {
            throw new IllegalStateException("offset " + item.offset + " is not being processed");
        }
        lane.running = false;
        lane.track.running.remove(item);
        return lane;
    }

    private void drop(Lane<R> lane) {
        lane.items.forEach(this::release);
        lane.items.clear();
    }

    private void release(Item<R> item) {
        heldRecords--;
        heldBytes -= item.bytes;
    }

    /** Returns the parked lanes of a partition, sorted by offset. */
    public List<ParkedLane> parked(Track<R> track) {
        List<ParkedLane> all = new ArrayList<>(track.parked.size());
        track.parked.forEach((offset, lane) -> {
            Poison poison = lane.poison;
            if (poison != null) {
                all.add(new ParkedLane(lane.key, offset, poison, lane.behind.size() - 1));
            }
        });
        return all;
    }

    /** Returns the number of records in parked lanes, of which only the offset is kept. */
    public int left(Track<R> track) {
        return track.left;
    }

    /**
     * Resumes a parked lane, with its poison record or after it. Its records must be read again.
     *
     * @return the offset of the first of them, if there is any
     */
    public OptionalLong resume(Track<R> track, long poisonOffset, boolean skip) {
        Lane<R> lane = track.parked.remove(poisonOffset);
        if (lane == null) {
            throw new IllegalArgumentException("no key is parked at offset " + poisonOffset);
        }
        track.left -= lane.behind.size();
        if (lane.key != null) {
            track.lanes.remove(lane.key);
        }
        List<Long> again = skip ? lane.behind.subList(1, lane.behind.size()) : lane.behind;
        if (skip) {
            track.frontier.finish(poisonOffset);
        }
        track.frontier.await(again);
        return again.isEmpty() ? OptionalLong.empty() : OptionalLong.of(again.get(0));
    }

    /**
     * Stops scheduling records of a partition, and removes waiting ones from memory. Running records may still finish,
     * and their results count.
     */
    public void retire(Track<R> track) {
        track.retired = true;
        dropWaiting(ready, track);
        dropWaiting(pausing, track);
        for (Lane<R> each : track.lanes.values()) {
            while (each.items.size() > 1) {
                release(each.items.removeLast());
            }
        }
    }

    private void dropWaiting(PriorityQueue<Lane<R>> queue, Track<R> track) {
        for (Lane<R> each : queue) {
            if (each.track == track) {
                drop(each);
            }
        }
        queue.removeIf(each -> each.track == track);
    }

    /** Returns whether no record of the partition is being handled. */
    public boolean isQuiet(Track<R> track) {
        return track.running.isEmpty();
    }

    /** Returns whether this was the last running record of a retired partition. */
    public boolean isLast(Item<R> item) {
        Track<R> track = item.lane.track;
        return track.retired && track.running.isEmpty();
    }

    /** Returns the number of records of the partition that are being handled. */
    public int running(Track<R> track) {
        return track.running.size();
    }

    /** Returns when the oldest of them was started; {@code nowNanos} if there is none. */
    public long oldestNanos(Track<R> track, long nowNanos) {
        return track.running.isEmpty() ? nowNanos : track.running.iterator().next().beganNanos;
    }

    public Progress progress(Track<R> track) {
        return track.frontier.progress();
    }

    /** Returns the number of records in memory, of all partitions. */
    public int heldRecords() {
        return heldRecords;
    }

    public long heldBytes() {
        return heldBytes;
    }
}
