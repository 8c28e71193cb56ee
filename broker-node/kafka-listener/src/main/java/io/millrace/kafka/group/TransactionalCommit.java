package io.millrace.kafka.group;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.group.ClassicGroups;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.Fault;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.PutPendingOffsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Offsets that a transaction commits for a group of either protocol. Runs on the coordinator's thread.
 *
 * <p>The member is checked before and after the write. Otherwise a slow write could arrive after the partition's next
 * owner has fetched the old offset, and both would process the same records.
 *
 * @param generation or the member epoch; negative with an empty member and instance: there is no member to check
 * @param byShard the offsets, whose partitions are participants of the transaction
 */
public record TransactionalCommit(
        TransactionTag transaction,
        ProducerEpoch producer,
        String member,
        String instance,
        int generation,
        Map<Integer, List<StoredPosition>> byShard) {
    private static final long WRITE_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Returns the error; 0: all offsets are pending. */
    CompletableFuture<Short> run(RunningGroup group, ClassicGroups groups, CoordinatorThread thread) {
        short error = memberError(group, thread);
        if (error != KafkaError.NONE) {
            return CompletableFuture.completedFuture(error);
        }
        CommitQueue.Writer writer = (ofGeneration, positions) -> groups.store(
                group.opened,
                ofGeneration,
                positions,
                offsets -> new PutPendingOffsets(transaction, producer, offsets),
                thread.deadline(WRITE_NANOS));
        List<CompletableFuture<Void>> writes = new ArrayList<>();
        byShard.forEach((shard, positions) ->
                writes.add(group.commits.add(shard, group.state().generation(), positions, writer)));
        return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new))
                .thenCompose(written -> checkAgain(group, thread))
                .exceptionallyAsync(failure -> refusal(group, Waiting.faultOf(failure, "")), thread::run);
    }

    private CompletableFuture<Short> checkAgain(RunningGroup group, CoordinatorThread thread) {
        if (!hasMember()) {
            return CompletableFuture.completedFuture(KafkaError.NONE);
        }
        // The barrier shows that no other coordinator has taken over the group.
        return group.opened
                .home()
                .execute(new ShardCommand.ReadBarrier(), thread.deadline(WRITE_NANOS))
                .thenApplyAsync(
                        passed -> group.isValid() ? memberError(group, thread) : KafkaError.NOT_COORDINATOR,
                        thread::run);
    }

    private short refusal(RunningGroup group, Fault fault) {
        if (!(fault.detail() instanceof Fault.Owner owner)) {
            throw fault.asException();
        }
        // A reset by an operator took the partition under a higher epoch.
        if (group.isValid()) {
            group.state().raise((int) Math.min(Integer.MAX_VALUE - 1, owner.epoch()));
            group.tick();
        }
        return hasMember() ? KafkaError.ILLEGAL_GENERATION : KafkaError.COORDINATOR_LOAD_IN_PROGRESS;
    }

    private boolean hasMember() {
        return generation >= 0 || !member.isEmpty() || !instance.isEmpty();
    }

    private short memberError(RunningGroup group, CoordinatorThread thread) {
        if (!hasMember() && !group.state().isShare()) {
            return KafkaError.NONE;
        }
        List<PartitionId> partitions = byShard.values().stream()
                .flatMap(List::stream)
                .map(StoredPosition::partition)
                .toList();
        short error = group.state().commit(member, instance, generation, partitions, thread.nanos());
        // Both codes are fatal for a producer. The first one means that the generation is right.
        return switch (error) {
            case KafkaError.REBALANCE_IN_PROGRESS -> KafkaError.NONE;
            case KafkaError.STALE_MEMBER_EPOCH -> KafkaError.ILLEGAL_GENERATION;
            default -> error;
        };
    }
}
