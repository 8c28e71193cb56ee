package io.millrace.broker.repair;

import io.millrace.replication.extent.DamagedExtent;
import java.nio.ByteBuffer;
import java.util.List;

/** The replicas of a shard on other brokers. Thread safe. */
public interface OtherReplicas {
    /** The replicas for a standalone broker: there are none. */
    OtherReplicas NONE = new OtherReplicas() {
        @Override
        public List<Integer> brokers(int shard) {
            return List.of();
        }

        @Override
        public ByteBuffer bytes(int broker, int shard, DamagedExtent extent, long deadlineNanos) {
            throw new IllegalStateException("unknown broker " + broker);
        }
    };

    /** Returns the brokers to request bytes from, the best first. */
    List<Integer> brokers(int shard);

    /** Returns the bytes of an extent from another broker; blocks. Throws {@link io.millrace.error.FaultException}. */
    ByteBuffer bytes(int broker, int shard, DamagedExtent extent, long deadlineNanos);
}
