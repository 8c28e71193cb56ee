package io.millrace.client.admin;

import io.millrace.client.Admin;
import java.util.List;

/** The request and result types of {@link Admin#verifyReplicas}. */
public final class Verification {
    private Verification() {}

    /**
     * What to verify.
     *
     * @param topic the topic, or empty for all
     * @param deep whether to read all stored data on every replica, rather than only compare the checksums of what was
     *     appended
     * @param bytesPerSecond the maximum read rate per replica in a deep verification; 0 for no limit
     */
    public record Request(String topic, boolean deep, long bytesPerSecond) {}

    /** Receives progress and results, on the calling thread. */
    public interface Listener {
        default void progress(Progress progress) {}

        /** Called as soon as corrupt data is found. */
        default void damaged(Damage damage) {}

        /** Called for corrupt data that the broker has repaired from another replica since startup. */
        default void repaired(Damage damage) {}

        /** Called once for each shard. */
        void verdict(Shard shard);
    }

    /**
     * The progress of the verification.
     *
     * @param bytesRead bytes read so far, from all replicas of all shards
     * @param done completed fraction, from 0 to 1
     */
    public record Progress(int shardsDone, int shards, long bytesRead, double done) {}

    /**
     * Corrupt data on one replica, or in the object store.
     *
     * @param firstOffset with {@code lastOffset}, the extent that the broker restores from another replica
     * @param from with {@code to}, the first unreadable offset range in the extent: {@code [from, to)}
     * @param file the segment file on that broker, or the key of a pack in the object store
     * @param position the byte position in the file
     */
    public record Damage(
            int shard,
            int broker,
            String topic,
            int partition,
            long firstOffset,
            long lastOffset,
            long from,
            long to,
            String file,
            long position,
            String reason) {}

    /** The result of comparing the replicas of a shard. */
    public enum Agreement {
        /** All replicas have identical records. */
        EQUAL,
        /** Some replicas have different records. */
        DIFFERENT,
        /** All readable records are identical, but some data is unreadable. */
        DAMAGED,
        /** No difference was found, but a replica could not be checked. */
        INCOMPLETE
    }

    /**
     * The result for one shard.
     *
     * @param raftIndex the log index at which the replicas were compared, or -1 if they were not compared
     */
    public record Shard(
            int id,
            Agreement agreement,
            long raftIndex,
            int partitions,
            long records,
            List<Replica> replicas,
            List<Difference> differences) {
        public Shard {
            replicas = List.copyOf(replicas);
            differences = List.copyOf(differences);
        }
    }

    /**
     * The result for one replica.
     *
     * @param problem why it was skipped; empty if it was compared
     * @param repairedExtents the number of extents repaired from other replicas since the broker started
     */
    public record Replica(int broker, String problem, long bytesRead, int damagedExtents, long repairedExtents) {}

    /** A partition that differs between replicas. */
    public record Difference(String topic, int partition, String reason, List<Held> replicas) {
        public Difference {
            replicas = List.copyOf(replicas);
        }
    }

    /**
     * The state of a partition on one replica.
     *
     * @param checksum the checksum of all appended records, as 16 hexadecimal digits
     * @param storedChecksum the checksum of the stored data; empty unless all of it was read
     */
    public record Held(int broker, long logStart, long logEnd, long records, String checksum, String storedChecksum) {}
}
