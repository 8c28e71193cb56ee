package io.millrace.broker.queue.admin;

import io.millrace.broker.access.Caller;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.queue.QueueResult;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/** Redrives or discards dead messages on request of an operator. Thread safe; calls block for up to their deadline. */
public record DeadMessages(QueueCore core) {
    private static final int AT_ONCE = 1_000;

    /**
     * Selects dead messages.
     *
     * @param partition -1: all
     * @param from the lowest offset to select
     * @param offsets empty: all dead messages
     * @param reason selects only messages whose reason contains this text
     * @param limit maximum number of messages
     */
    public record Selection(int partition, long from, List<Long> offsets, String reason, long limit) {
        public Selection {
            offsets = List.copyOf(offsets);
        }
    }

    /**
     * @param messages number of messages that were changed, or would be in a dry run
     * @param next offset of the partition at which the limit was reached; -1: the limit was not reached
     */
    public record Done(long messages, long next) {}

    /**
     * Returns dead messages to the queue, to be delivered again at their offsets. A message whose record was deleted stays
     * dead, and is not counted.
     */
    public Done redrive(
            Caller caller, String queue, Selection which, boolean forgetFailures, boolean dryRun, long deadlineNanos) {
        return QueueAdmin.order(
                caller,
                queue,
                "redrive",
                dryRun,
                () -> each(
                        caller,
                        queue,
                        which,
                        offsets -> new QueueChange.Redrive(offsets, forgetFailures),
                        true,
                        dryRun,
                        deadlineNanos));
    }

    /** Removes dead messages from the queue. Their records stay in the topic. */
    public Done forget(Caller caller, String queue, Selection which, boolean dryRun, long deadlineNanos) {
        return QueueAdmin.order(
                caller,
                queue,
                "purge dead messages",
                dryRun,
                () -> each(caller, queue, which, QueueChange.Forget::new, false, dryRun, deadlineNanos));
    }

    private Done each(
            Caller caller,
            String queue,
            Selection which,
            Function<List<Long>, QueueChange> change,
            boolean needsRecords,
            boolean dryRun,
            long deadlineNanos) {
        QueueAdmin admin = core.admin();
        Named known = admin.changeable(caller, queue);
        long done = 0;
        for (int number : QueueAdmin.numbers(known, which.partition())) {
            Shard shard = admin.replica(known, number);
            PartitionId id = new PartitionId(known.topic().id(), number);
            long from = which.from();
            List<QueueRecord> found = shard.queues().dead(id, known.queue().id(), from, AT_ONCE);
            while (!found.isEmpty()) {
                if (done >= which.limit()) {
                    return new Done(done, from);
                }
                List<Long> some = new ArrayList<>();
                from = choose(found, which, which.limit() - done, some);
                if (needsRecords) {
                    some.removeAll(MessageScan.ofRows(core, known, number, true, deadlineNanos)
                            .deleted(some));
                }
                done += dryRun || some.isEmpty()
                        ? some.size()
                        : count(admin.execute(
                                new OnQueue(id, known.queue().id(), change.apply(some)),
                                known.queue().resource(),
                                deadlineNanos));
                found = shard.queues().dead(id, known.queue().id(), from, AT_ONCE);
            }
        }
        return new Done(done, -1);
    }

    /** Chooses messages and returns the offset at which to continue. */
    private static long choose(List<QueueRecord> found, Selection which, long limit, List<Long> chosen) {
        Set<Long> wanted = new HashSet<>(which.offsets());
        long next = found.get(0).offset();
        for (QueueRecord one : found) {
            if (chosen.size() == limit) {
                break;
            }
            next = one.offset() + 1;
            if ((wanted.isEmpty() || wanted.contains(one.offset()))
                    && one.reason().contains(which.reason())) {
                chosen.add(one.offset());
            }
        }
        return next;
    }

    private static long count(QueueResult result) {
        if (result instanceof QueueResult.Redriven redriven) {
            return redriven.records();
        }
        return result instanceof QueueResult.Forgotten forgotten ? forgotten.records() : 0;
    }
}
