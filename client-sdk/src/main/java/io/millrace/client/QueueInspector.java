package io.millrace.client;

import static io.millrace.v1.QueueServiceGrpc.getBrowseQueueMethod;
import static io.millrace.v1.QueueServiceGrpc.getDescribeQueueMethod;
import static io.millrace.v1.QueueServiceGrpc.getListConsumersMethod;
import static io.millrace.v1.QueueServiceGrpc.getResolveDeadMessagesMethod;

import io.millrace.client.cluster.ChangePlans;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.Unary;
import io.millrace.management.ChangeImpact;
import io.millrace.management.wire.DeadMessageTally;
import io.millrace.protocol.Faults;
import io.millrace.v1.BrowseQueueRequest;
import io.millrace.v1.BrowseQueueResponse;
import io.millrace.v1.DeadMessageAction;
import io.millrace.v1.DescribeQueueRequest;
import io.millrace.v1.ListConsumersRequest;
import io.millrace.v1.MessageView;
import io.millrace.v1.PlanChangeRequest;
import io.millrace.v1.ResolveDeadMessagesRequest;
import io.millrace.v1.ResolveDeadMessagesResponse;
import io.millrace.v1.ReturnedLetters;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Shows the messages and consumers of a queue of any protocol, and resolves its dead messages. Thread safe. Each call
 * blocks, may take several requests, and throws a {@link MillraceException} on failure.
 */
public final class QueueInspector {
    static final int PAGE = 1_000;

    private final UnaryCalls brokers;
    private final String queue;

    /** The states in which messages are listed. */
    public enum View {
        READY,
        UNACKED,
        DELAYED,
        DEAD
    }

    /** What to do with dead messages. */
    public enum Action {
        /** Requeues the dead messages that the queue keeps. */
        REDRIVE,
        /** Removes the dead messages that the queue keeps. */
        DISCARD,
        /** Moves the ready messages of a dead-letter queue to their source. A failure can duplicate, but not lose them. */
        RETURN
    }

    /**
     * Selects dead messages.
     *
     * @param ranges empty for the whole queue
     * @param reason the exact reason; null for any
     * @param source the queue that dead-lettered them; null for any
     */
    public record Selection(
            List<OffsetRange> ranges,
            @Nullable String reason,
            @Nullable String source) {
        public static final Selection ALL = new Selection(List.of(), null, null);

        public Selection {
            ranges = List.copyOf(ranges);
        }
    }

    /** Messages with the same source and reason. Those with a {@code problem} stay in the queue. */
    public record Group(String source, String reason, long messages, String problem) {}

    /**
     * The result of an action.
     *
     * @param groups the largest first; incomplete if there are more than 200
     * @param ranges for a plan, where its messages are; a selection with these ranges leaves out those that arrive later
     */
    public record Outcome(long messages, long skipped, List<Group> groups, List<OffsetRange> ranges) {
        public Outcome {
            ranges = List.copyOf(ranges);
            groups = List.copyOf(groups);
        }
    }

    QueueInspector(UnaryCalls brokers, String queue) {
        this.brokers = brokers;
        this.queue = queue;
    }

    public QueueConsumers consumers() {
        return QueueConsumers.of(brokers.call(
                Unary.of(getListConsumersMethod()),
                ListConsumersRequest.newBuilder().setQueue(queue).build()));
    }

    /**
     * Starts building a search among the ready, unacked, delayed and dead messages. It leases nothing, and supports neither
     * {@code follow}, {@code newestFirst} nor {@code keyPartitionOnly}. Its progress counts messages instead of offsets.
     */
    public SearchBuilder search() {
        return new SearchBuilder(new QueueSearch(brokers, queue, MessageView.VIEW_ALL));
    }

    /** As {@link #search()}, for the messages in one state. */
    public SearchBuilder search(View view) {
        return new SearchBuilder(new QueueSearch(brokers, queue, MessageView.valueOf("VIEW_" + view)));
    }

    /** Returns up to {@code limit} messages with their content, without leasing or reordering them. */
    public MessagePage browse(View view, MessagePage.Position from, int limit) {
        String topic = brokers.call(
                        Unary.of(getDescribeQueueMethod()),
                        DescribeQueueRequest.newBuilder()
                                .setQueue(queue)
                                .setMaxPartitions(1)
                                .build())
                .getQueue()
                .getTopic();
        List<MessagePage.Entry> found = new ArrayList<>();
        MessagePage.Position next = from;
        while (next != null && found.size() < limit) {
            BrowseQueueResponse page =
                    page(MessageView.valueOf("VIEW_" + view), next, Math.min(PAGE, limit - found.size()));
            page.getMessagesList().forEach(one -> found.add(MessagePage.Entry.of(topic, one)));
            next = page.hasNextOffset()
                    ? new MessagePage.Position(page.getNextPartition(), page.getNextOffset())
                    : null;
        }
        return new MessagePage(found, next);
    }

    private BrowseQueueResponse page(MessageView view, MessagePage.Position from, int limit) {
        BrowseQueueResponse page = brokers.call(
                Unary.of(getBrowseQueueMethod()),
                BrowseQueueRequest.newBuilder()
                        .setQueue(queue)
                        .setView(view)
                        .setAllPartitions(true)
                        .setPartition(from.partition())
                        .setFromOffset(from.offset())
                        .setLimit(limit)
                        .setWithContent(true)
                        .build());
        if (page.getView() != view) {
            throw Failures.of(Faults.olderBroker("queue/" + queue, "list these messages"));
        }
        return page;
    }

    /** Returns what {@link #resolve} would do, without changing anything. */
    public Outcome plan(Action action, Selection which) {
        return run(action, which, true);
    }

    /** Returns what a planned {@link Action#RETURN} would do to the source queues and the other readers of their topics. */
    public ChangeImpact impactOfReturn(Outcome planned) {
        ReturnedLetters.Builder letters = ReturnedLetters.newBuilder();
        planned.groups()
                .forEach(group -> letters.addGroupsBuilder()
                        .setSource(group.source())
                        .setMessages(group.messages())
                        .setProblem(group.problem()));
        return new ChangePlans(brokers).plan(PlanChangeRequest.newBuilder().setReturnLetters(letters));
    }

    /** Applies an action. After a failure, some messages may be resolved already. */
    public Outcome resolve(Action action, Selection which) {
        return run(action, which, false);
    }

    private Outcome run(Action action, Selection which, boolean dryRun) {
        ResolveDeadMessagesRequest.Builder request = ResolveDeadMessagesRequest.newBuilder()
                .setQueue(queue)
                .setAction(DeadMessageAction.valueOf("DEAD_" + action))
                .setDryRun(dryRun);
        which.ranges().forEach(range -> request.addRanges(range.toWire()));
        Optional.ofNullable(which.reason()).ifPresent(request::setReason);
        Optional.ofNullable(which.source()).ifPresent(request::setSource);
        DeadMessageTally tally = new DeadMessageTally();
        do {
            ResolveDeadMessagesResponse part = brokers.call(Unary.of(getResolveDeadMessagesMethod()), request.build());
            tally.add(part.toBuilder().clearRemaining().build());
            request.clearRanges().addAllRanges(part.getRemainingList());
        } while (request.getRangesCount() > 0);
        ResolveDeadMessagesResponse all = tally.response();
        return new Outcome(
                all.getMessages(),
                all.getSkipped(),
                all.getGroupsList().stream()
                        .map(one -> new Group(one.getSource(), one.getReason(), one.getMessages(), one.getProblem()))
                        .toList(),
                all.getSelectedList().stream().map(OffsetRange::fromWire).toList());
    }
}
