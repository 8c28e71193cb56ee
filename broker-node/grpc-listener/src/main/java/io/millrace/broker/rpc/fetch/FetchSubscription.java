package io.millrace.broker.rpc.fetch;

import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.broker.rpc.call.WireBytes;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchResult;
import io.millrace.v1.GroupFence;
import io.millrace.v1.Isolation;
import io.millrace.v1.SubscribeResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a subscription reads next, and how it handles errors. Temporary errors, such as a shard without a
 * leader, are retried for as long as a request may take. The retry reads the partition at the same offset. Any other
 * error ends the subscription, after all records that were read before are sent. Used by one thread at a time.
 */
final class FetchSubscription implements StreamedRead<SubscribeResponse> {
    /** Maximum wait of a fetch while added partitions are about to join it. */
    private static final int STARTING_WAIT_MILLIS = 100;

    /** Maximum number of partitions with an end in one fetch. They all have a backlog, and few of them fit a response. */
    private static final int MAX_BOUNDED_PARTS = 256;

    private final Topic topic;
    private final String group;
    private final List<SubscribedPartition> partitions;
    private final AddedPartitions added;
    private final RecordMessages messages;
    private final Deadlines deadlines;
    private List<SubscribedPartition> asked = List.of();
    private int turn;
    private @Nullable Fault failure;

    /** @param group empty: none */
    FetchSubscription(
            Topic topic,
            String group,
            List<SubscribedPartition> partitions,
            AddedPartitions added,
            RecordMessages messages,
            Deadlines deadlines) {
        this.topic = topic;
        this.group = group;
        this.partitions = new ArrayList<>(partitions);
        this.added = added;
        this.messages = messages;
        this.deadlines = deadlines;
    }

    List<SubscribedPartition> partitions() {
        return Collections.unmodifiableList(partitions);
    }

    void add(SubscribedPartition partition) {
        partitions.add(partition);
    }

    void remove(SubscribedPartition partition) {
        partition.stop();
        partitions.remove(partition);
    }

    long remaining() {
        return partitions.stream().mapToLong(SubscribedPartition::remaining).sum();
    }

    @Override
    public RecordMessages messages() {
        return messages;
    }

    @Override
    public @Nullable SubscribeResponse response(LongPredicate mayHold) {
        return messages.next(mayHold);
    }

    @Override
    public boolean isDone() {
        return messages.isFull() || partitions.stream().allMatch(SubscribedPartition::isDone);
    }

    /**
     * Returns a request for all unfinished partitions. Each request begins with a different partition, since a busy one
     * may use up the bytes. Throws the fault that has ended the subscription.
     */
    @Override
    public FetchRequest next(int maxBytes, int maxWaitMillis) {
        if (failure != null) {
            throw failure.asException();
        }
        partitions.addAll(added.take());
        List<SubscribedPartition> open = new ArrayList<>();
        FetchRequest.Builder request = FetchRequest.newBuilder()
                .setIsolation(Isolation.READ_COMMITTED)
                .setMinBytes(1)
                .setMaxBytes(maxBytes)
                .setMaxWaitMillis(added.isStarting() ? Math.min(maxWaitMillis, STARTING_WAIT_MILLIS) : maxWaitMillis);
        turn = (turn + 1) % partitions.size();
        for (int i = 0; i < partitions.size(); i++) {
            SubscribedPartition partition = partitions.get((turn + i) % partitions.size());
            if (!partition.isDone()
                    && (open.size() < MAX_BOUNDED_PARTS || !partition.span().stops())) {
                open.add(partition);
                request.addParts(part(partition, maxBytes));
            }
        }
        asked = open;
        return request.build();
    }

    private FetchPart part(SubscribedPartition partition, int maxBytes) {
        FetchPart.Builder part = FetchPart.newBuilder()
                .setTopicId(IdBytes.of(topic.id()))
                .setTopic(topic.name())
                .setPartition(partition.number())
                .setOffset(partition.next())
                .setMaxBytes(maxBytes);
        if (partition.leaderEpoch() >= 0) {
            part.setLastEpoch(partition.leaderEpoch());
        }
        if (!group.isEmpty()) {
            part.setFence(GroupFence.newBuilder().setGroup(group).setOwnerEpoch(partition.ownerEpoch()));
        }
        return part.build();
    }

    /**
     * Whether the broker's log ends before offsets that were already read. The broker led until recently, and does not
     * know its successor yet.
     */
    private static boolean isOldNews(SubscribedPartition partition, Fault fault) {
        return fault.endsBefore(partition.next())
                && !fault.isTruncationAt(partition.next())
                && partition.isWithinKnownLog();
    }

    /** Whether a retry at this broker can succeed. If the fault names another broker, the client has to connect to that one. */
    static boolean isTemporary(Fault fault) {
        return fault.code().isRetryable() && !(fault.detail() instanceof Fault.Leader);
    }

    @Override
    public boolean take(FetchResponse answer) {
        return take(answer, (partition, fault) -> false);
    }

    /** @param isHandled returns whether the caller has dealt with the fault of a partition */
    boolean take(FetchResponse answer, BiPredicate<SubscribedPartition, Fault> isHandled) {
        boolean isFailing = false;
        boolean isFound = answer.getResultsList().stream()
                .anyMatch(each -> !each.getBatches().isEmpty());
        for (FetchResult result : answer.getResultsList()) {
            SubscribedPartition partition = asked.get(result.getPart());
            if (partition.isDone()) {
                continue; // It was removed during the fetch.
            }
            if (result.hasError()) {
                Fault fault = FaultCodec.decode(result.getError());
                if (!isHarmlessExpiry(partition, fault) && !isHandled.test(partition, fault)) {
                    isFailing = true;
                    failed(partition, fault, isTemporary(fault) || isOldNews(partition, fault));
                }
            } else if (result.getBatches().isEmpty()
                    && partition.span().isCutAt(result.getLogEnd(), partition.next())) {
                isFailing = true;
                failed(partition, partition.span().lostFrom(topic.name(), partition.next()), true);
            } else {
                // A leader does not check the epochs of the parts for which its response has no room.
                partition.served(
                        result.getLastStableOffset(),
                        !isFound || !result.getBatches().isEmpty());
                messages.add(partition, WireBytes.owned(result.getBatches()));
            }
        }
        if (failure == null) {
            added.look(partitions.size()); // A subscription that is fenced must claim nothing.
        }
        return isFound || !isFailing || failure != null;
    }

    private static boolean isHarmlessExpiry(SubscribedPartition partition, Fault fault) {
        return fault.startsAfter(partition.next())
                && fault.detail() instanceof Fault.OffsetRange range
                && partition.acceptsLogStart(range.logStart());
    }

    private void failed(SubscribedPartition partition, Fault fault, boolean mayPass) {
        if (!mayPass
                || partition.failed(deadlines.nanos().getAsLong())
                        > deadlines.standard().toNanos()) {
            failure = SubscribeStart.explained(partition.span().explained(fault, partition.next()));
        }
    }
}
