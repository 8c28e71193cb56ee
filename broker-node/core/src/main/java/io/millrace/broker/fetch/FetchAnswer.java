package io.millrace.broker.fetch;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.error.Fault;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.state.transaction.AbortedRanges;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The result of one part of a query. {@code part}: its index. */
public sealed interface FetchAnswer {
    int part();

    /** Returns the same answer for a part with another index. */
    FetchAnswer at(int index);

    /** Whole batches, possibly none. {@code aborted}: as in {@link io.millrace.replication.ReadBatches}. */
    record Records(
            int part, PartitionStatus status, ByteBuffer batches, long nextOffset, List<AbortedRanges.Range> aborted)
            implements FetchAnswer {
        private static final ByteBuffer NO_BATCHES = ByteBuffer.allocate(0);

        @Override
        public Records at(int index) {
            return new Records(index, status, batches, nextOffset, aborted);
        }

        static Records none(int part, PartitionStatus status, long offset) {
            return new Records(part, status, NO_BATCHES, offset, List.of());
        }
    }

    /** The client should read the partition from a follower in its rack. */
    record Redirect(int part, PartitionStatus status, BrokerEntry follower) implements FetchAnswer {
        @Override
        public Redirect at(int index) {
            return new Redirect(index, status, follower);
        }
    }

    /** @param status the partition's status, if the partition was found */
    record Failed(int part, Fault fault, @Nullable PartitionStatus status) implements FetchAnswer {
        @Override
        public Failed at(int index) {
            return new Failed(index, fault, status);
        }
    }
}
