package io.millrace.replication.extent;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.replication.state.PartitionId;
import io.millrace.storage.index.ExtentRow;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The known damaged extents of a replica, found by reads, scrubs and comparisons. They are kept in memory only: after a
 * restart they are found again. Thread safe. Bounded: extents beyond the limit are counted only, and the
 * {@link ReplicaVerification} finds them again once there is room.
 */
public final class DamagedExtents {
    private static final Logger LOG = LoggerFactory.getLogger(DamagedExtents.class);

    /** Maximum number of extents; they take some megabytes. */
    static final int LIMIT = 10_000;

    private static final int LAST = 100;

    private record Key(int partition, long baseOffset) {}

    private final int shard;
    private final Runnable onFound;

    @GuardedBy("this")
    private final Map<Key, DamagedExtent> extents = new LinkedHashMap<>();

    @GuardedBy("this")
    private final Deque<DamagedExtent> last = new ArrayDeque<>();

    /** The extents that no other replica had at the last attempt. */
    @GuardedBy("this")
    private final Set<Key> unrepairable = new HashSet<>();

    /** The parts that {@link #foundIn} has recorded. */
    @GuardedBy("this")
    private final Set<String> damagedParts = new HashSet<>();

    /** Counts the times that damage was noticed, but not added to the list. */
    @GuardedBy("this")
    private long unlisted;

    /** The part of that count which a complete pass has added to the list since. */
    @GuardedBy("this")
    private long listed;

    @GuardedBy("this")
    private long found;

    @GuardedBy("this")
    private long repaired;

    /** @param onFound called for each new extent, on the thread that found it; must not block */
    DamagedExtents(int shard, Runnable onFound) {
        this.shard = shard;
        this.onFound = onFound;
    }

    public void found(DamagedExtent extent) {
        synchronized (this) {
            Key key = key(extent.row());
            DamagedExtent known = extents.get(key);
            if (known != null && known.row().equals(extent.row())) {
                return;
            }
            found++;
            if (known == null && isFull()) {
                foundUnlisted();
                return;
            }
            extents.put(key, extent);
        }
        LOG.error(
                "Shard {}: offsets {} to {} of partition {} cannot be read from file {}, position {}: {}",
                shard,
                extent.from(),
                extent.to() - 1,
                extent.partition(),
                extent.row().file(),
                extent.position(),
                extent.reason());
        onFound.run();
    }

    /**
     * Records damage in a part of the files that another replica has requested. The {@link ReplicaVerification} then finds
     * its extents. Each part counts once, because the other replica retries, and a repair leaves the old bytes in place.
     */
    public void foundIn(String part) {
        synchronized (this) {
            if (damagedParts.size() >= LIMIT) {
                damagedParts.clear();
            }
            if (!damagedParts.add(part)) {
                return;
            }
            foundUnlisted();
        }
        LOG.warn("Shard {}: {} is corrupt or unreadable; verifying this replica to repair it", shard, part);
    }

    /** Records that the replica has damage which is not in the list. */
    synchronized void foundUnlisted() {
        unlisted++;
    }

    /** Returns the value that a pass which starts now reports to {@link #listed} at its end. */
    synchronized long unlisted() {
        return unlisted;
    }

    synchronized void listed(long unlistedAtStart) {
        listed = unlistedAtStart;
    }

    synchronized boolean hasUnlisted() {
        return unlisted > listed;
    }

    synchronized boolean isFull() {
        return extents.size() >= LIMIT;
    }

    /**
     * Records that an extent could not be repaired.
     *
     * @param isCertain whether every other replica has answered
     */
    public synchronized void notRepaired(DamagedExtent extent, boolean isCertain) {
        Key key = key(extent.row());
        if (isCertain && extents.containsKey(key)) {
            unrepairable.add(key);
        } else {
            unrepairable.remove(key);
        }
    }

    /** Returns whether extents are damaged, and no other replica has any of them. */
    public synchronized boolean isUnrepairable() {
        return !extents.isEmpty() && unrepairable.size() == extents.size();
    }

    /** Removes an extent that was repaired. */
    void repaired(ExtentRow row) {
        DamagedExtent extent;
        synchronized (this) {
            extent = extents.get(key(row));
            gone(row);
            if (extent == null) {
                return;
            }
            repaired++;
            if (last.size() == LAST) {
                last.removeFirst();
            }
            last.addLast(extent);
        }
        LOG.info(
                "Shard {}: repaired offsets {} to {} of partition {}",
                shard,
                row.baseOffset(),
                row.lastOffset(),
                extent.partition());
    }

    synchronized List<DamagedExtent> repairedLast() {
        return List.copyOf(last);
    }

    @Nullable
    synchronized DamagedExtent at(PartitionId partition, long offset) {
        for (DamagedExtent each : extents.values()) {
            if (each.partition().equals(partition)
                    && each.row().baseOffset() <= offset
                    && offset <= each.row().lastOffset()) {
                return each;
            }
        }
        return null;
    }

    /** Removes an extent whose row was deleted, or now refers to another location with sound bytes. */
    synchronized void gone(ExtentRow row) {
        extents.remove(key(row));
        unrepairable.remove(key(row));
    }

    /** Returns all extents in the order in which they were found. */
    synchronized List<DamagedExtent> all() {
        return List.copyOf(extents.values());
    }

    /** Returns the number of extents. Damage that is not listed yet counts as one if the list is empty. */
    synchronized int count() {
        return Math.max(extents.size(), hasUnlisted() ? 1 : 0);
    }

    /** Returns how many extents were found since the start. */
    synchronized long foundSinceStart() {
        return found;
    }

    /** Returns how many extents were repaired since the start. */
    synchronized long repairedSinceStart() {
        return repaired;
    }

    private static Key key(ExtentRow row) {
        return new Key(row.partition(), row.baseOffset());
    }
}
