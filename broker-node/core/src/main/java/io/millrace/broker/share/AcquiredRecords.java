package io.millrace.broker.share;

import com.google.common.collect.Range;
import com.google.common.collect.RangeMap;
import com.google.common.collect.TreeRangeMap;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.state.queue.QueueChange.Kind;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The records of a partition that a share session has received and not settled. A consumer names only offsets, but a
 * queue identifies a lease by its attempt. Pure.
 */
final class AcquiredRecords {
    private final int partition;
    private final RangeMap<Long, Lease> leases = TreeRangeMap.create();

    private record Lease(int attempt, long endNanos) {}

    AcquiredRecords(int partition) {
        this.partition = partition;
    }

    /** @param deliveries sorted by offset */
    void add(List<Delivery> deliveries, long endNanos) {
        for (List<Delivery> run : Delivery.runs(deliveries, Delivery::attempt)) {
            long from = run.get(0).record().offset();
            leases.put(
                    Range.closedOpen(from, from + run.size()),
                    new Lease(run.get(0).attempt(), endNanos));
        }
    }

    /** Returns the settlements for acknowledgements; null: one of their records is not acquired. */
    @Nullable
    List<Settling> settlements(List<Acknowledgement> acknowledgements) {
        List<Settling> all = new ArrayList<>();
        for (Acknowledgement one : acknowledgements) {
            RangeMap<Long, Lease> named = leases.subRangeMap(Range.closedOpen(one.from(), one.to()));
            if (size(named) < one.to() - one.from()) {
                return null;
            }
            String reason = switch (one.kind()) {
                case RETRY -> "The consumer released it.";
                case REJECT -> "The consumer rejected it.";
                default -> "";
            };
            all.addAll(settlements(named, one.kind(), reason));
        }
        return all;
    }

    private List<Settling> settlements(RangeMap<Long, Lease> some, Kind kind, String reason) {
        List<Settling> all = new ArrayList<>();
        some.asMapOfRanges().forEach((range, lease) -> {
            long step = kind == Kind.ACK && lease.attempt() == 1 ? size(range) : 1;
            for (long offset = range.lowerEndpoint(); offset < range.upperEndpoint(); offset += step) {
                all.add(new Settling(kind, partition, offset, offset + step, lease.attempt(), -1, reason));
            }
        });
        return all;
    }

    /** Returns the settlements that return all records. As in Kafka, their deliveries count. */
    List<Settling> abandon() {
        return settlements(leases, Kind.RETRY, "The consumer went away.");
    }

    /** Applies a result. After a failed write the records stay, so that the consumer can try again. */
    void settled(Settling wanted, @Nullable Fault fault, long renewedEndNanos) {
        Range<Long> range = Range.closedOpen(wanted.offset(), wanted.to());
        if (fault == null && wanted.kind() == Kind.EXTEND) {
            leases.put(range, new Lease(wanted.attempt(), renewedEndNanos));
        } else if (fault == null || fault.code() == ErrorCode.LEASE_EXPIRED) {
            leases.remove(range);
        }
    }

    /** Forgets the leases that have ended, and returns whether none is left. */
    boolean expire(long nowNanos) {
        leases.asMapOfRanges().values().removeIf(lease -> lease.endNanos() - nowNanos <= 0);
        return ranges() == 0;
    }

    int ranges() {
        return leases.asMapOfRanges().size();
    }

    long size() {
        return size(leases);
    }

    private static long size(RangeMap<Long, Lease> some) {
        long size = 0;
        for (Range<Long> range : some.asMapOfRanges().keySet()) {
            size += size(range);
        }
        return size;
    }

    private static long size(Range<Long> range) {
        return range.upperEndpoint() - range.lowerEndpoint();
    }
}
