package io.millrace.broker.queue.admin;

import com.google.common.collect.Lists;
import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.access.Audit;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Change;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.queue.admin.DeadLetterSources.Letter;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.source.Loaded;
import io.millrace.broker.queue.source.RecordSource;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.quota.Throttle;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.management.wire.DeadMessageTally;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.ShardCommand.OnQueue;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueRecord;
import io.millrace.replication.state.queue.RecordFacts;
import io.millrace.v1.DeadMessageAction;
import io.millrace.v1.MessageView;
import io.millrace.v1.PartitionRange;
import io.millrace.v1.ResolveDeadMessagesRequest;
import io.millrace.v1.ResolveDeadMessagesResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Redrives, discards or returns selected dead messages, on a partition that this broker leads. Thread safe; calls block
 * for up to their deadline.
 */
public final class DeadMessageResolver {
    /** A call starts no further step after this time. */
    public static final Duration WORK = Duration.ofSeconds(2);

    /** A return blocks a thread for calls, and needs others of them to publish. */
    private static final int MAX_RETURNS = 2;

    private final QueueCore core;
    private final DeadLetterSources.AmqpQueues amqp;

    /** The queues whose dead letters are being returned. A second return would duplicate them. */
    @GuardedBy("this")
    private final Set<UUID> returning = new HashSet<>();

    public DeadMessageResolver(QueueCore core, DeadLetterSources.AmqpQueues amqp) {
        this.core = core;
        this.amqp = amqp;
    }

    /** @param request has valid ranges, all of this partition */
    public ResolveDeadMessagesResponse resolve(
            Caller caller, ResolveDeadMessagesRequest request, int partition, long deadlineNanos) {
        Named queue = core.admin().get(caller, request.getQueue());
        if (!request.getDryRun()) {
            QueueAdmin.requireNotDraining(queue);
        }
        Resource resource = Resource.queue(request.getQueue());
        Map<Audit.Result, Long> outcomes = new LinkedHashMap<>();
        Supplier<ResolveDeadMessagesResponse> pass =
                () -> new Pass(caller, queue, request, partition, outcomes, deadlineNanos).run();
        if (!isForLetters(request)) {
            String detail = request.getAction() == DeadMessageAction.DEAD_REDRIVE ? "redrive" : "purge dead messages";
            return request.getDryRun()
                    ? pass.get()
                    : caller.change(Operation.ALTER, resource).with(detail).get(pass);
        }
        Change change = caller.change(Operation.READ, resource)
                .with(isReturn(request) ? "return dead letters" : "discard dead letters");
        if (request.getDryRun()) {
            return pass.get();
        }
        beginReturn(queue.queue());
        try {
            return change.getItems(pass, response -> audited(outcomes));
        } finally {
            endReturn(queue.queue());
        }
    }

    private static boolean isReturn(ResolveDeadMessagesRequest request) {
        return request.getAction() == DeadMessageAction.DEAD_RETURN;
    }

    /** Returns whether the request applies to the ready messages of a dead-letter queue. */
    private static boolean isForLetters(ResolveDeadMessagesRequest request) {
        return isReturn(request) || request.getAction() == DeadMessageAction.DEAD_DISCARD_LETTERS;
    }

    private static List<Audit.Result> audited(Map<Audit.Result, Long> outcomes) {
        List<Audit.Result> results = new ArrayList<>();
        outcomes.forEach(
                (one, count) -> results.add(new Audit.Result(one.outcome(), count + " message(s)", one.error())));
        return results.isEmpty() ? List.of(Audit.Result.allowed("0 message(s)")) : results;
    }

    private synchronized void beginReturn(QueueEntry queue) {
        if (returning.size() == MAX_RETURNS || !returning.add(queue.id())) {
            throw Faults.failed(
                    ErrorCode.OVERLOADED,
                    queue.resource(),
                    "Another request is returning or discarding dead letters. Try again when it has ended.");
        }
    }

    private synchronized void endReturn(QueueEntry queue) {
        returning.remove(queue.id());
    }

    /** One call. It ends at the current log end, so a message that is dead-lettered again is not returned again. */
    private final class Pass {
        private final Caller caller;
        private final Named queue;
        private final ResolveDeadMessagesRequest request;
        private final long deadlineNanos;
        private final MessageScan scan;
        private final RangeSet<Long> open = TreeRangeSet.create();
        private final DeadMessageTally tally = new DeadMessageTally();
        private final Map<Audit.Result, Long> outcomes;
        private final Throttle throttle;
        private final LongSummaryStatistics selection = new LongSummaryStatistics();
        private boolean mayHaveWritten;
        private boolean isThrottled;

        /** @param outcomes receives the number of letters for each outcome of their return */
        Pass(
                Caller caller,
                Named queue,
                ResolveDeadMessagesRequest request,
                int partition,
                Map<Audit.Result, Long> outcomes,
                long deadlineNanos) {
            this.outcomes = outcomes;
            this.throttle = core.loader().admission().tenant(caller).newWriteThrottle();
            this.caller = caller;
            this.queue = queue;
            this.request = request;
            this.deadlineNanos = deadlineNanos;
            this.scan = MessageScan.atLeader(
                    core,
                    queue,
                    partition,
                    isForLetters(request) ? MessageView.VIEW_READY : MessageView.VIEW_DEAD,
                    deadlineNanos);
            open.addAll(requested());
            open.remove(Range.atLeast(scan.place().status().logEnd()));
        }

        ResolveDeadMessagesResponse run() {
            LongSupplier nanos = core.admin().nanos();
            long endNanos = nanos.getAsLong() + WORK.toNanos();
            try {
                while (!open.isEmpty() && !isThrottled && nanos.getAsLong() - endNanos < 0) {
                    step();
                }
            } catch (FaultException e) {
                throw mayHaveWritten
                        ? Faults.unknown(
                                ErrorCode.UNKNOWN_OUTCOME,
                                queue.queue().resource(),
                                "The request stopped partway. Repeat it for the remaining messages. "
                                        + e.fault().message(),
                                e)
                        : e;
            } finally {
                throttle.release();
            }
            tally.leave(wire(open));
            if (request.getDryRun() && selection.getCount() > 0) {
                tally.select(
                        wire(requested().subRangeSet(Range.closedOpen(selection.getMin(), selection.getMax() + 1))));
            }
            return tally.response();
        }

        private RangeSet<Long> requested() {
            return TreeRangeSet.create(Lists.transform(
                    request.getRangesList(),
                    range -> Range.closedOpen(range.getFrom(), range.hasTo() ? range.getTo() : Long.MAX_VALUE)));
        }

        private List<PartitionRange> wire(RangeSet<Long> offsets) {
            return offsets.asRanges().stream()
                    .map(range -> PartitionRange.newBuilder()
                            .setPartition(scan.place().id().number())
                            .setFrom(range.lowerEndpoint())
                            .setTo(range.upperEndpoint())
                            .build())
                    .toList();
        }

        private void count(long offset, String source, String reason, String problem) {
            selection.accept(offset);
            tally.add(source, reason, problem);
        }

        private void step() {
            MessageScan.Step step = scan.step(open.span().lowerEndpoint());
            List<QueueRecord> messages = step.messages().stream()
                    .filter(one -> open.contains(one.offset()))
                    .toList();
            long end = step.next();
            if (isForLetters(request)) {
                end = Math.min(end, resolveLetters(messages));
            } else {
                resolveDead(messages);
            }
            open.remove(Range.lessThan(end));
        }

        private boolean isSelected(String source, String reason) {
            return (!request.hasSource() || request.getSource().equals(source))
                    && (!request.hasReason() || request.getReason().equals(reason));
        }

        private void resolveDead(List<QueueRecord> messages) {
            List<QueueRecord> selected = messages.stream()
                    .filter(one -> isSelected(request.getQueue(), one.reason()))
                    .toList();
            List<Long> offsets = new ArrayList<>(Lists.transform(selected, QueueRecord::offset));
            Set<Long> deleted =
                    request.getAction() == DeadMessageAction.DEAD_REDRIVE ? scan.deleted(offsets) : Set.of();
            offsets.removeAll(deleted);
            for (QueueRecord one : selected) {
                String problem = deleted.contains(one.offset()) ? "The record was deleted from the topic." : "";
                count(one.offset(), request.getQueue(), one.reason(), problem);
            }
            if (!offsets.isEmpty() && !request.getDryRun()) {
                QueueChange change = request.getAction() == DeadMessageAction.DEAD_REDRIVE
                        ? new QueueChange.Redrive(offsets, true)
                        : new QueueChange.Forget(offsets);
                var _ = core.admin()
                        .execute(
                                new OnQueue(scan.place().id(), queue.queue().id(), change),
                                queue.queue().resource(),
                                deadlineNanos);
                mayHaveWritten = true;
            }
        }

        /** Charges the first letters to the caller's quota, and returns their number. The others are left to the next call. */
        private int charge(List<Letter> letters) {
            for (int i = 0; i < letters.size(); i++) {
                int bytes = Delivery.sizeOf(letters.get(i).record());
                isThrottled =
                        i == 0 ? !throttle.acquireWithin(bytes, WORK.toNanos()).join() : !throttle.tryAcquire(bytes);
                if (isThrottled) {
                    return i;
                }
                throttle.charge(bytes);
            }
            return letters.size();
        }

        /** Publishes the letters if they are to be returned. Returns why some must stay in the queue, by their offsets. */
        private Map<Long, Fault> copyOrCheck(List<Letter> letters) {
            DeadLetterSources sources = new DeadLetterSources(core, amqp, caller, request.getQueue(), deadlineNanos);
            if (!isReturn(request)) {
                return sources.checkDeadLettered(letters);
            }
            return request.getDryRun() ? sources.check(letters) : sources.publish(letters);
        }

        /** Takes out the letters that a rewind would deliver again after their removal. */
        private void leaveRewound(List<Letter> letters) {
            QueueChange.Range rewind = scan.rewind();
            Predicate<Letter> isRewound = one -> one.offset() >= rewind.from() && one.offset() < rewind.to();
            letters.stream()
                    .filter(isRewound)
                    .forEach(one -> count(
                            one.offset(),
                            one.death().getQueue(),
                            one.death().getReason(),
                            "The queue was rewound, and will redeliver this message. Consume or purge it instead."));
            letters.removeIf(isRewound);
        }

        /** Returns the offset below which all of the messages were handled. */
        private long resolveLetters(List<QueueRecord> messages) {
            List<Letter> letters = new ArrayList<>();
            long end;
            // The grant is not held during the publish, which may wait for a full disk.
            try (Loaded<RecordSource.Selected> loaded = scan.records(caller, messages)) {
                end = loaded.value().end();
                loaded.value().damaged().forEach(offset -> count(offset, "", "", "The record is damaged."));
                new TreeMap<>(loaded.value().records())
                        .values().stream()
                                .map(Letter::of)
                                .filter(one -> isSelected(
                                        one.death().getQueue(), one.death().getReason()))
                                .forEach(letters::add);
            }
            leaveRewound(letters);
            int admitted = request.getDryRun() || !isReturn(request) ? letters.size() : charge(letters);
            if (admitted < letters.size()) {
                end = letters.get(admitted).offset();
                letters.subList(admitted, letters.size()).clear();
            }
            mayHaveWritten |= !request.getDryRun() && !letters.isEmpty();
            Map<Long, Fault> problems = copyOrCheck(letters);
            List<QueueChange.Retired> resolved = new ArrayList<>();
            for (Letter one : letters) {
                Fault problem = problems.get(one.offset());
                outcomes.merge(Audit.Result.of("", problem), 1L, Long::sum);
                count(
                        one.offset(),
                        one.death().getQueue(),
                        one.death().getReason(),
                        problem == null ? "" : problem.message());
                if (!request.getDryRun() && !problems.containsKey(one.offset())) {
                    resolved.add(new QueueChange.Retired(one.offset(), RecordFacts.NONE));
                }
            }
            if (!resolved.isEmpty()) {
                QueueChange removal = new QueueChange.Retire(resolved, QueueChange.Cause.RETURNED_TO_SOURCE, false, "");
                var _ = Waiting.await(
                        core.dispatch().rewrite(scan.place(), queue.queue().id(), removal, deadlineNanos),
                        queue.queue().resource(),
                        deadlineNanos,
                        core.admin().nanos());
            }
            return end;
        }
    }
}
