package io.millrace.broker.verify;

import io.millrace.internal.v1.PartitionSum;
import io.millrace.internal.v1.StoredSum;
import io.millrace.replication.state.PartitionId;
import io.millrace.v1.Agreement;
import io.millrace.v1.PartitionDifference;
import io.millrace.v1.ReplicaSum;
import io.millrace.v1.ReplicaVerdict;
import io.millrace.v1.ShardVerdict;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Compares the results of the replicas of a shard. Pure.
 *
 * <p>The replicas are compared at one entry of their common log. At that entry all of them have applied the same, so
 * any difference is an error. The checksum of the stored records is compared with that of the appended records, where
 * both cover the same offsets. Otherwise it is compared with those of the other replicas.
 *
 * @param topicName returns the name of a topic for messages
 * @param isLeaving whether a partition is being moved out of the shard, has moved, or is deleted. A replica that no
 *     longer has it need not read it; a reassignment verifies the records that it copies
 */
record Comparison(Function<UUID, String> topicName, Predicate<PartitionId> isLeaving) {
    /** A problem: the replica computed its checksums at another entry. */
    static final String ELSEWHERE = "computed its checksums at a different log position; retry the verification";

    private static final Comparator<PartitionId> BY_ID =
            Comparator.comparing(PartitionId::topic).thenComparingInt(PartitionId::number);

    /** A replica's data of a partition; null: it has none, or it was not read. */
    private record Held(
            @Nullable PartitionSum sum, @Nullable StoredSum stored) {}

    /** @param deep whether all stored records were to be read */
    ShardVerdict of(int shard, boolean deep, List<ReplicaAnswer> answers) {
        List<ReplicaAnswer> compared =
                answers.stream().filter(each -> each.raftIndex() >= 0).toList();
        long raftIndex =
                compared.stream().mapToLong(ReplicaAnswer::raftIndex).max().orElse(-1);
        ShardVerdict.Builder verdict = ShardVerdict.newBuilder().setShard(shard).setRaftIndex(raftIndex);
        for (ReplicaAnswer each : answers) {
            verdict.addReplicas(ReplicaVerdict.newBuilder()
                    .setBroker(each.broker())
                    .setProblem(problem(each, deep, raftIndex))
                    .setBytesRead(each.bytesRead())
                    .setDamagedExtents(each.damaged().size())
                    .setRepairedExtents(each.repaired()));
        }
        compared =
                compared.stream().filter(each -> each.raftIndex() == raftIndex).toList();
        List<PartitionDifference> differences = differences(compared);
        boolean isIncomplete = compared.isEmpty()
                || verdict.getReplicasList().stream()
                        .anyMatch(each -> !each.getProblem().isEmpty())
                || !isComparable(compared);
        Agreement agreement = !differences.isEmpty()
                ? Agreement.DIFFERENT
                : answers.stream().anyMatch(each -> !each.damaged().isEmpty())
                        ? Agreement.DAMAGED
                        : isIncomplete ? Agreement.INCOMPLETE : Agreement.EQUAL;
        if (!compared.isEmpty()) {
            Map<PartitionId, PartitionSum> sums = compared.get(0).sums();
            verdict.setPartitions(sums.size())
                    .setRecords(sums.values().stream()
                            .mapToLong(PartitionSum::getRecords)
                            .sum());
        }
        return verdict.setAgreement(agreement).addAllDifferences(differences).build();
    }

    private String problem(ReplicaAnswer answer, boolean deep, long raftIndex) {
        if (!answer.problem().isEmpty()) {
            return answer.problem();
        }
        if (answer.raftIndex() != raftIndex) {
            return ELSEWHERE;
        }
        boolean isRead = answer.sums().keySet().stream().allMatch(id -> isRead(answer, id));
        return deep && !isRead && answer.damaged().isEmpty() ? "was not read completely; retry the verification" : "";
    }

    private List<PartitionDifference> differences(List<ReplicaAnswer> compared) {
        Set<PartitionId> ids = new TreeSet<>(BY_ID);
        compared.forEach(each -> ids.addAll(each.sums().keySet()));
        List<PartitionDifference> differences = new ArrayList<>();
        for (PartitionId id : ids) {
            SortedMap<Integer, Held> held = new TreeMap<>();
            for (ReplicaAnswer each : compared) {
                held.put(
                        each.broker(),
                        new Held(each.sums().get(id), each.stored().get(id)));
            }
            String reason = reason(held);
            if (reason != null) {
                PartitionDifference.Builder difference = PartitionDifference.newBuilder()
                        .setTopic(topicName.apply(id.topic()))
                        .setPartition(id.number())
                        .setReason(reason);
                held.forEach((broker, each) -> difference.addReplicas(sum(broker, each)));
                differences.add(difference.build());
            }
        }
        return differences;
    }

    private static ReplicaSum sum(int broker, Held held) {
        ReplicaSum.Builder wire = ReplicaSum.newBuilder().setBroker(broker);
        if (held.sum() != null) {
            wire.setLogStart(held.sum().getLogStart())
                    .setLogEnd(held.sum().getLogEnd())
                    .setRecords(held.sum().getRecords())
                    .setChecksum(held.sum().getChecksum());
        }
        if (held.stored() != null && held.stored().getWhole()) {
            wire.setHasStoredChecksum(true).setStoredChecksum(held.stored().getChecksum());
        }
        return wire.build();
    }

    private static @Nullable String reason(SortedMap<Integer, Held> held) {
        Set<Object> appended = new HashSet<>();
        for (Held each : held.values()) {
            appended.add(
                    each.sum() == null
                            ? "nothing"
                            : each.sum().toBuilder()
                                    .clearChecksum()
                                    .clearChecksumFrom()
                                    .build());
        }
        if (appended.size() > 1) {
            return "The replicas have different offset ranges.";
        }
        if (held.values().stream()
                .anyMatch(each -> each.stored() != null && each.stored().getWrongStableOffset())) {
            return "The last stable offset of a replica does not match its open transactions.";
        }
        // A replica whose checksum begins at another offset cannot be compared.
        Map<Long, Long> checksums = new HashMap<>();
        for (Held each : held.values()) {
            if (each.sum() != null) {
                Long other =
                        checksums.put(each.sum().getChecksumFrom(), each.sum().getChecksum());
                if (other != null && other != each.sum().getChecksum()) {
                    return "Different records were appended to the replicas.";
                }
            }
        }
        Map<Long, Long> stored = new HashMap<>();
        boolean isDifferent = false;
        for (Held each : held.values()) {
            if (each.stored() == null || !each.stored().getWhole() || each.sum() == null) {
                continue;
            }
            // If the batches of a replica were replaced a different number of times, by compaction or erasure, its
            // records may differ.
            Long other =
                    stored.put(each.stored().getReplacements(), each.stored().getChecksum());
            isDifferent |= other != null && other != each.stored().getChecksum();
            if (each.stored().getReplacements() == 0
                    && !each.stored().getHasOffloaded()
                    && coversWhatIsStored(each.sum())
                    && each.sum().getChecksum() != each.stored().getChecksum()) {
                return "The stored records do not match the checksum of the appended records.";
            }
        }
        return isDifferent ? "The replicas store different records." : null;
    }

    /** Whether the checksum covers exactly the stored records. */
    private static boolean coversWhatIsStored(PartitionSum sum) {
        return sum.getChecksumFrom() == sum.getFirstOffset() && sum.getLogStart() == sum.getFirstOffset();
    }

    /** Whether, for every partition, all checksums begin at the same offset or all replicas were read completely. */
    private boolean isComparable(List<ReplicaAnswer> compared) {
        Map<PartitionId, Set<Long>> starts = new HashMap<>();
        for (ReplicaAnswer each : compared) {
            each.sums()
                    .forEach((id, sum) ->
                            starts.computeIfAbsent(id, key -> new HashSet<>()).add(sum.getChecksumFrom()));
        }
        return starts.entrySet().stream()
                .allMatch(each -> each.getValue().size() == 1 || isRead(each.getKey(), compared));
    }

    private boolean isRead(PartitionId id, List<ReplicaAnswer> compared) {
        return compared.stream().allMatch(each -> isRead(each, id));
    }

    private boolean isRead(ReplicaAnswer answer, PartitionId id) {
        StoredSum stored = answer.stored().get(id);
        return stored == null ? isLeaving.test(id) : stored.getWhole();
    }
}
