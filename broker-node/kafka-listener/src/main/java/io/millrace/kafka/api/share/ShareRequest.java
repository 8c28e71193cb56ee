package io.millrace.kafka.api.share;

import io.millrace.broker.share.Acknowledgement;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.queue.QueueChange.Kind;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

/**
 * What ShareFetch and ShareAcknowledge have in common.
 *
 * @param epoch {@link #OPEN}, {@link #CLOSE}, or the number of the request in its session
 * @param partitions all that the request names, with their acknowledgements
 * @param fetch null: the request only acknowledges, and does not change the session's partitions
 */
record ShareRequest(
        String group,
        String member,
        int epoch,
        Map<PartitionId, List<Batch>> partitions,
        @Nullable Fetch fetch) {
    static final int OPEN = 0;
    static final int CLOSE = -1;

    /** Collections of partitions are sorted, because a client could choose ids whose hashes collide. */
    static final Comparator<PartitionId> ORDER =
            Comparator.comparing(PartitionId::topic).thenComparingInt(PartitionId::number);

    /** By Kafka's numbers: gap, accept, release, reject, renew. */
    private static final List<Kind> KINDS = List.of(Kind.ACK, Kind.ACK, Kind.RETRY, Kind.REJECT, Kind.EXTEND);

    record Fetch(List<PartitionId> forgotten, int maxRecords, int maxBytes, long maxWaitMillis) {}

    /** @param types one for all offsets, or one for each */
    record Batch(long first, long last, List<Byte> types) {

        private boolean isValidFrom(long offset) {
            return offset <= first
                    && first <= last
                    && last < Long.MAX_VALUE
                    && (types.size() == 1 || types.size() == last - first + 1)
                    && types.stream().allMatch(type -> type >= 0 && type < KINDS.size());
        }
    }

    static PartitionId partition(Uuid topic, int number) {
        if (number < 0) {
            throw Faults.invalid("", "Partition numbers must not be negative.");
        }
        return new PartitionId(new UUID(topic.getMostSignificantBits(), topic.getLeastSignificantBits()), number);
    }

    /** Translates the batches of a partition. Faults: INVALID_REQUEST. */
    static List<Acknowledgement> acknowledgements(List<Batch> batches) {
        List<Acknowledgement> all = new ArrayList<>();
        long next = 0;
        for (Batch batch : batches) {
            if (!batch.isValidFrom(next)) {
                throw Faults.invalid(
                        "",
                        "Acknowledgement batches must ascend without overlap, and have one valid type, or one for each offset.");
            }
            next = batch.last() + 1;
            List<Byte> types = batch.types();
            int from = 0;
            for (int to = 1; to <= types.size(); to++) {
                if (to == types.size() || !types.get(to).equals(types.get(from))) {
                    all.add(new Acknowledgement(
                            batch.first() + from,
                            to == types.size() ? next : batch.first() + to,
                            KINDS.get(types.get(from))));
                    from = to;
                }
            }
        }
        return all;
    }
}
