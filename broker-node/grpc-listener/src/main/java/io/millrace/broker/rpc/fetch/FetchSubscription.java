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
import java.util.List;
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
            if (!partition.isDone()) {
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
        return fault.endsBefore(partition.next()) && partition.hasRead();
    }

    /** Whether a retry at this broker can succeed. If the fault names another broker, the client has to connect to that one. */
    static boolean isTemporary(Fault fault) {
        return fault.code().isRetryable() && !(fault.detail() instanceof Fault.Leader);
    }

    @Override
    public boolean take(FetchResponse answer) {
        long now = deadlines.nanos().getAsLong();
        boolean isFailing = false;
        boolean isFound = false;
        for (FetchResult result : answer.getResultsList()) {
            SubscribedPartition partition = asked.get(result.getPart());
            if (result.hasError()) {
                isFailing = true;
                Fault fault = FaultCodec.decode(result.getError());
                if (!(isTemporary(fault) || isOldNews(partition, fault))
                        || partition.failed(now) > deadlines.standard().toNanos()) {
                    failure = SubscribeStart.explained(fault);
                }
            } else {
                partition.served();
                isFound |= !result.getBatches().isEmpty();
                messages.add(partition, WireBytes.owned(result.getBatches()));
            }
        }
        if (failure == null) {
            added.look(partitions.size()); // A subscription that is fenced must claim nothing.
        }
        return isFound || !isFailing || failure != null;
    }
}
