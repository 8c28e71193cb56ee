package io.millrace.broker.verify;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.internal.v1.CheckReplicaPart;
import io.millrace.internal.v1.DamagedRun;
import io.millrace.internal.v1.PartitionSum;
import io.millrace.internal.v1.ReplicaSums;
import io.millrace.internal.v1.StoredSum;
import io.millrace.replication.state.PartitionId;
import io.millrace.v1.ShardVerdict;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the results of the replicas of one shard, and notifies a listener of the progress. Thread safe: replicas are
 * read in parallel.
 */
record ShardRun(ShardEntry shard, Totals totals) {
    Replica replica(int broker) {
        return new Replica(broker);
    }

    /** The totals of all shards. */
    static final class Totals {
        private final int shards;
        private final Verification.Listener listener;

        @GuardedBy("this")
        private int shardsDone;

        @GuardedBy("this")
        private long bytesRead;

        @GuardedBy("this")
        private long shardBytes;

        @GuardedBy("this")
        private long shardTotal;

        Totals(int shards, Verification.Listener listener) {
            this.shards = shards;
            this.listener = listener;
        }

        synchronized void begin(long bytes) {
            shardTotal += bytes;
        }

        synchronized void read(long bytes) {
            bytesRead += bytes;
            shardBytes += bytes;
            tell();
        }

        synchronized void damage(int shard, int broker, DamagedRun run, boolean isRepaired) {
            listener.damage(shard, broker, run, isRepaired);
        }

        synchronized void end(ShardVerdict verdict) {
            shardsDone++;
            shardBytes = 0;
            shardTotal = 0;
            listener.verdict(verdict);
            tell();
        }

        @GuardedBy("this")
        private void tell() {
            double done = shardTotal == 0 ? 0 : Math.min(1, (double) shardBytes / shardTotal);
            listener.progress(shardsDone, shards, bytesRead, done);
        }
    }

    /** The results of one replica. Written by one thread; read by it at the end. */
    final class Replica implements CheckSink {
        private final int broker;
        private final Map<PartitionId, PartitionSum> sums = new HashMap<>();
        private final Map<PartitionId, StoredSum> stored = new HashMap<>();
        private final List<DamagedRun> damaged = new ArrayList<>();
        private long raftIndex = -1;
        private long bytesRead;
        private long repaired;

        private Replica(int broker) {
            this.broker = broker;
        }

        @Override
        public void take(CheckReplicaPart part) {
            ReplicaSums given = part.getSums();
            if (given.getRepairedExtents() > 0) {
                repaired = given.getRepairedExtents();
                given.getRepairedLastList().forEach(each -> totals.damage(shard.id(), broker, each, true));
            }
            given.getPartitionsList().forEach(each -> sums.put(id(each.getTopicId(), each.getNumber()), each));
            if (given.getLast()) {
                raftIndex = given.getRaftIndex();
                totals.begin(
                        sums.values().stream().mapToLong(PartitionSum::getBytes).sum());
            }
            if (part.getBytesRead() > 0) {
                totals.read(part.getBytesRead() - bytesRead);
                bytesRead = part.getBytesRead();
            }
            for (DamagedRun run : part.getDamagedList()) {
                damaged.add(run);
                totals.damage(shard.id(), broker, run, false);
            }
            part.getStoredList().forEach(each -> stored.put(id(each.getTopicId(), each.getNumber()), each));
        }

        private static PartitionId id(ByteString topic, int number) {
            return new PartitionId(IdBytes.id(topic), number);
        }

        @Override
        public boolean isCancelled() {
            return totals.listener.isCancelled();
        }

        ReplicaAnswer answer(String problem) {
            return new ReplicaAnswer(broker, problem, raftIndex, sums, stored, damaged, bytesRead, repaired);
        }
    }
}
