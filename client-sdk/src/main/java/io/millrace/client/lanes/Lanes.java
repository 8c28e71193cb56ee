package io.millrace.client.lanes;

import io.millrace.member.Progress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Schedules records, the oldest first, with at most one of each key at a time. The next record of a key follows when
 * the previous one is finished. A failed record is retried after a pause. Meanwhile its key waits, and other keys
 * continue. A record that has failed permanently parks its key. The waiting records of a key that is parked, keeps
 * failing or is stuck are not kept in memory, but read again later. The position of the partition does not pass them.
 *
 * <p>A record passes through {@link #take} → {@link #next} → {@link #finished}, {@link #failed} or {@link #park}. It
 * uses no threads or clocks; for one thread at a time.
 */
public final class Lanes<R> {
    /** After this number of failures, a key frees the memory of its other records. Reading them again takes a moment. */
    private static final int FAILURES_IN_MEMORY = 3;

    /** A key is stuck if its first record has not finished within this time after its last attempt began. */
    private static final long STUCK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** A stuck key keeps this number of records, so that a slow one is not read again for each of them. */
    private static final int KEPT_IF_STUCK = 32;

    /** Memory for the poison records that await a timed retry. Further ones are read again from the log. */
    private static final long MAX_POISON_BYTES = 8 << 20;

    /** The key of all records if each partition is one lane. */
    private static final byte[] ANY_KEY = {};

    private final Retries retries;
    private final boolean isByPartition;
    private final RandomGenerator random;
    private final ReadyLanes<R> ready = new ReadyLanes<>();
    private final PriorityQueue<Lane<R>> pausing =
            new PriorityQueue<>((a, b) -> Long.signum(a.resumeNanos - b.resumeNanos));
    private long taken;
    private long poisonBytes;
    private final Held held = new Held();

    public Lanes(Retries retries, RandomGenerator random) {
        this(retries, false, random);
    }

    /** @param isByPartition whether all records of a partition are ordered, as if they had the same key */
    public Lanes(Retries retries, boolean isByPartition, RandomGenerator random) {
        this.isByPartition = isByPartition;
        this.retries = retries;
        this.random = random;
    }

    /** Starts a partition, which must be read from the position of its progress on. */
    public Track<R> open(Progress from) {
        return new Track<>(from);
    }

    /** Adds a record that was read, with its size in bytes. Ignores a record that is finished or in memory already. */
    public void take(Track<R> track, long offset, byte @Nullable [] key, R record, int bytes) {
        if (track.retired || !track.frontier.admit(offset, key)) {
            return;
        }
        Lane<R> lane = lane(track, isByPartition ? ANY_KEY : key);
        track.frontier.add(offset, isByPartition ? null : lane.key);
        if (!lane.behind.isEmpty() || keepsFailing(lane)) {
            lane.behind.add(offset);
            track.left++;
            return;
        }
        hold(new Item<>(lane, taken++, offset, record, bytes));
    }

    private void hold(Item<R> item) {
        Lane<R> lane = item.lane;
        lane.items.add(item);
        held.add(1, item.bytes);
        lane.track.held.add(1, item.bytes);
        if (lane.items.size() == 1) {
            ready.add(lane);
        }
    }

    private Lane<R> lane(Track<R> track, byte @Nullable [] key) {
        if (key == null) {
            return new Lane<>(track, null);
        }
        Lane<R> lane = track.lanes.get(ByteBuffer.wrap(key));
        if (lane == null) {
            ByteBuffer copy = ByteBuffer.wrap(key.clone()); // A handler may change the array of its record.
            lane = new Lane<>(track, copy);
            track.lanes.put(copy, lane);
        }
        return lane;
    }

    private boolean keepsFailing(Lane<R> lane) {
        return !isByPartition && !lane.items.isEmpty() && lane.head().failures >= FAILURES_IN_MEMORY;
    }

    /** Keeps only the offsets of a lane's records, except for this number of the first ones. */
    private void spill(Lane<R> lane, int kept) {
        List<Long> offsets = new ArrayList<>();
        while (lane.items.size() > kept) {
            Item<R> item = lane.items.removeLast();
            offsets.add(item.offset);
            release(item);
        }
        Collections.reverse(offsets);
        lane.behind.addAll(0, offsets);
        lane.track.left += offsets.size();
    }

    /** Frees most of the memory that the stuck keys of these partitions hold. */
    public void spillStuck(Set<Track<R>> tracks, long nowNanos) {
        if (isByPartition) {
            return;
        }
        List<Lane<R>> begun = new ArrayList<>(pausing);
        tracks.forEach(track -> track.running.forEach(item -> begun.add(item.lane)));
        for (Lane<R> lane : begun) {
            if (tracks.contains(lane.track) && nowNanos - lane.head().beganNanos >= STUCK_NANOS) {
                spill(lane, Math.max(1, Math.min(KEPT_IF_STUCK, lane.track.held.records() / 2)));
            }
        }
    }

    /** Starts records of the partition only until this time. */
    public void ownedUntil(Track<R> track, long nanos) {
        track.ownedUntilNanos = nanos;
        track.suspended.forEach(ready::add);
        track.suspended.clear();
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
        while (lane != null && lane.track.ownedUntilNanos != null && nowNanos - lane.track.ownedUntilNanos >= 0) {
            lane.track.suspended.add(lane);
            lane = ready.poll();
        }
        if (lane == null) {
            return null;
        }
        Item<R> item = lane.head();
        item.beganNanos = nowNanos;
        lane.running = true;
        lane.track.running.add(item);
        return item;
    }

    /** Returns whether a record is ready, or will be after its pause. */
    public boolean isWaiting() {
        return !ready.isEmpty() || !pausing.isEmpty();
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
        } else if (!lane.behind.isEmpty()) {
            track.recovered.add(lane);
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
        if (keepsFailing(lane)) {
            spill(lane, 1);
        }
        lane.resumeNanos = nowNanos + retries.backoff().nanos(item.failures, random);
        pausing.add(lane);
        return true;
    }

    /** Parks the key of a record, and removes its records from memory. */
    public void park(Item<R> item, Poison why, long nowNanos) {
        Lane<R> lane = stop(item);
        spill(lane, 0);
        lane.poison = why;
        lane.track.parked.put(item.offset, lane);
        if (retries.parkedNanos() > 0) {
            lane.resumeNanos = nowNanos + retries.parkedNanos();
            lane.track.retried.add(lane);
            if (!lane.track.retired && poisonBytes + item.bytes <= MAX_POISON_BYTES) {
                lane.poisonItem = item;
                poisonBytes += item.bytes;
            }
        }
    }

    private @Nullable Item<R> takePoison(Lane<R> lane) {
        Item<R> item = lane.poisonItem;
        lane.poisonItem = null;
        poisonBytes -= item == null ? 0 : item.bytes;
        return item;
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
        held.add(-1, -item.bytes);
        item.lane.track.held.add(-1, -item.bytes);
    }

    /** Returns the parked lanes of a partition, sorted by offset. */
    public List<ParkedLane> parked(Track<R> track) {
        List<ParkedLane> all = new ArrayList<>(track.parked.size());
        track.parked.forEach((offset, lane) -> {
            Poison poison = lane.poison;
            if (poison != null) {
                all.add(new ParkedLane(isByPartition ? null : lane.key, offset, poison, lane.behind.size() - 1));
            }
        });
        return all;
    }

    public int parkedCount(Track<R> track) {
        return track.parked.size();
    }

    /** Returns the number of records in parked and failing lanes, of which only the offset is kept. */
    public int left(Track<R> track) {
        return track.left;
    }

    /**
     * Resumes a parked lane, with its poison record or after it. Does nothing if no lane is parked at this offset. Its
     * records must be read again, from {@link #nextWanted} on.
     */
    public void resume(Track<R> track, long poisonOffset, boolean skip) {
        Lane<R> lane = track.parked.remove(poisonOffset);
        if (lane == null) {
            return;
        }
        track.retried.remove(lane);
        var unused = takePoison(lane);
        if (skip) {
            track.frontier.finish(poisonOffset);
        }
        readAgain(lane, skip ? 1 : 0);
    }

    /** Resumes the lanes that have recovered, and parked ones whose time has come. Returns whether records must be read again. */
    public boolean resumeDue(Track<R> track, long nowNanos) {
        boolean hasAny = !track.recovered.isEmpty();
        track.recovered.forEach(lane -> readAgain(lane, 0));
        track.recovered.clear();
        while (!track.retried.isEmpty() && nowNanos - track.retried.getFirst().resumeNanos >= 0) {
            Lane<R> lane = track.retried.removeFirst();
            Item<R> poison = takePoison(lane);
            if (poison == null) {
                resume(track, lane.behind.get(0), false);
                hasAny = true;
            } else {
                retry(poison);
            }
        }
        return hasAny;
    }

    /** The rest of the lane is read again only if this record succeeds, so a key that keeps failing costs no reads. */
    private void retry(Item<R> poison) {
        Lane<R> lane = poison.lane;
        lane.track.parked.remove(poison.offset);
        lane.poison = null;
        lane.behind.remove(0);
        lane.track.left--;
        poison.wasParked = true;
        hold(poison);
    }

    private void readAgain(Lane<R> lane, int skipped) {
        Track<R> track = lane.track;
        track.left -= lane.behind.size();
        if (lane.key != null) {
            track.lanes.remove(lane.key);
        }
        track.frontier.await(lane.behind.subList(skipped, lane.behind.size()));
    }

    /** Returns the lowest offset of the partition that must be read. */
    public long nextWanted(Track<R> track) {
        return track.frontier.nextWanted();
    }

    /**
     * Stops scheduling records of a partition, and removes waiting ones from memory. Running records may still finish,
     * and their results count.
     */
    public void retire(Track<R> track) {
        track.retired = true;
        ready.removeIf(lane -> dropIfOf(track, lane));
        pausing.removeIf(lane -> dropIfOf(track, lane));
        track.retried.forEach(this::takePoison);
        track.retried.clear();
        track.suspended.forEach(this::drop);
        track.suspended.clear();
        for (Lane<R> each : track.lanes.values()) {
            while (each.items.size() > 1) {
                release(each.items.removeLast());
            }
        }
    }

    private boolean dropIfOf(Track<R> track, Lane<R> lane) {
        if (lane.track == track) {
            drop(lane);
        }
        return lane.track == track;
    }

    /** Returns whether no record of the partition is being handled. */
    public boolean isQuiet(Track<R> track) {
        return track.running.isEmpty();
    }

    /** Returns whether the reader must act after this record: its partition can be released, or must be read again. */
    public boolean needsReader(Item<R> item) {
        Track<R> track = item.lane.track;
        return track.retired ? track.running.isEmpty() : !track.recovered.isEmpty();
    }

    public boolean isRetired(Track<R> track) {
        return track.retired;
    }

    public Track<R> track(Item<R> item) {
        return item.lane.track;
    }

    /** Returns the number of records of the partition that are being handled. */
    public int running(Track<R> track) {
        return track.running.size();
    }

    /** Returns when the oldest of them was started; {@code nowNanos} if there is none. */
    public long oldestNanos(Track<R> track, long nowNanos) {
        return track.running.isEmpty() ? nowNanos : track.running.getFirst().beganNanos;
    }

    public Progress progress(Track<R> track) {
        return track.frontier.progress();
    }

    /** Returns the records in memory, of all partitions. */
    public Held held() {
        return held;
    }

    public Held held(Track<R> track) {
        return track.held;
    }
}
