package io.millrace.broker.rpc.queue;

import io.grpc.MethodDescriptor;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Numbers;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.queue.admin.DeadMessageResolver;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.ForwardMark;
import io.millrace.broker.rpc.call.PartitionRanges;
import io.millrace.error.Effect;
import io.millrace.error.FaultException;
import io.millrace.management.wire.DeadMessageTally;
import io.millrace.replication.shard.Shard;
import io.millrace.v1.DescribeQueueRequest;
import io.millrace.v1.DescribeQueueResponse;
import io.millrace.v1.PurgeQueueRequest;
import io.millrace.v1.PurgeQueueResponse;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.RedriveQueueRequest;
import io.millrace.v1.RedriveQueueResponse;
import io.millrace.v1.ResolveDeadMessagesRequest;
import io.millrace.v1.ResolveDeadMessagesResponse;
import io.millrace.v1.RewindQueueRequest;
import io.millrace.v1.RewindQueueResponse;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Completes the operator's calls for queues with partitions of which this broker has no replica. It forwards those parts
 * to their leaders, which check the caller's rights. Thread safe; blocks for up to the deadline of the current call.
 *
 * @param forwarding null: the broker is standalone
 */
record RemotePartitions(Partitions partitions, @Nullable Forwarding forwarding, Deadlines deadlines, Errors errors) {

    /** Returns the partitions that other brokers have to answer for, with those brokers. */
    private Map<Integer, Integer> leaders(String queue, Numbers wanted) {
        Topic topic = topic(queue);
        Map<Integer, Integer> leaders = new TreeMap<>();
        if (forwarding == null || topic == null || ForwardMark.isRelayed()) {
            return leaders;
        }
        for (int number : wanted.within(topic.partitions().size()).toArray()) {
            int shard = Partitions.shardOf(topic, number);
            Shard replica = partitions.replica(shard);
            int leader = forwarding.leader(shard);
            if (leader != Forwarding.HERE
                    && (replica == null || replica.table().get(Partitions.idOf(topic, number)) == null)) {
                leaders.put(number, leader);
            }
        }
        return leaders;
    }

    private @Nullable Topic topic(String queue) {
        return partitions.image().queueTopic(Callers.current().qualify(queue));
    }

    <Q, A> A call(int broker, MethodDescriptor<Q, A> method, Q request) {
        return Objects.requireNonNull(forwarding).callBroker(broker, method, request, deadlines.ofCall());
    }

    /** Returns the broker that answers requests for the leader of a partition, or {@link Forwarding#HERE}. */
    int leader(Topic topic, int partition) {
        return forwarding == null || ForwardMark.isRelayed()
                ? Forwarding.HERE
                : forwarding.leader(Partitions.shardOf(topic, partition));
    }

    /** Answers a request at the leader of a partition, even if this broker has a replica. */
    <Q, A> A atLeader(Topic topic, int partition, MethodDescriptor<Q, A> method, Q request, Function<Q, A> here) {
        int leader = leader(topic, partition);
        return leader == Forwarding.HERE ? here.apply(request) : call(leader, method, request);
    }

    /** Returns the leader's answer to a request for one partition; empty: this broker answers it. */
    <Q, A> Optional<A> forward(String queue, int partition, MethodDescriptor<Q, A> method, Q request) {
        return partition < 0
                ? Optional.empty()
                : Optional.ofNullable(leaders(queue, Numbers.of(partition, 1)).get(partition))
                        .map(broker -> call(broker, method, request));
    }

    /** As {@link #forward}, and also if this broker's replica does not have the message yet. */
    <Q, A> Optional<A> forwardMessage(
            String queue, int partition, long offset, MethodDescriptor<Q, A> method, Q request) {
        Topic topic = topic(queue);
        if (topic == null || partition < 0 || partition >= topic.partitions().size()) {
            return Optional.empty();
        }
        Shard replica = partitions.replica(Partitions.shardOf(topic, partition));
        var status = replica == null ? null : replica.partition(Partitions.idOf(topic, partition));
        int leader = status != null && offset < status.logEnd() ? Forwarding.HERE : leader(topic, partition);
        return leader == Forwarding.HERE ? Optional.empty() : Optional.of(call(leader, method, request));
    }

    /** Returns the partitions for which a request is made one by one; empty: this broker answers all of it. */
    private List<Integer> split(String queue, boolean namesPartition, int partition) {
        Topic topic = topic(queue);
        if (namesPartition) {
            return List.of(partition);
        }
        return topic == null || leaders(queue, Numbers.ALL).isEmpty()
                ? List.of()
                : partitions.numbers(topic, List.of());
    }

    /** Replaces the partitions that this broker could not describe. */
    DescribeQueueResponse describe(DescribeQueueRequest request, DescribeQueueResponse own) {
        DescribeQueueResponse.Builder response = own.toBuilder();
        Map<Integer, Integer> leaders =
                leaders(request.getQueue(), Numbers.of(request.getFromPartition(), request.getMaxPartitions()));
        Map<Integer, ItemResult<DescribeQueueResponse>> answers = new HashMap<>();
        for (int i = 0; i < own.getPartitionsCount(); i++) {
            Integer leader = leaders.get(own.getPartitions(i).getPartition());
            if (leader == null) {
                continue;
            }
            var answer = answers.computeIfAbsent(
                    leader,
                    broker ->
                            ItemResult.attempt(() -> call(broker, QueueServiceGrpc.getDescribeQueueMethod(), request)));
            if (answer.fault() != null) {
                response.getPartitionsBuilder(i).setError(errors.detail(answer.fault()));
            } else if (i < answer.get().getPartitionsCount()) {
                response.setPartitions(i, answer.get().getPartitions(i));
                if (response.getParkedCount() == 0) {
                    response.addAllParked(answer.get().getParkedList());
                }
            }
        }
        return response.build();
    }

    RedriveQueueResponse redrive(
            RedriveQueueRequest request, Function<RedriveQueueRequest, RedriveQueueResponse> here) {
        List<Integer> numbers = split(request.getQueue(), request.hasPartition(), request.getPartition());
        long limit = request.getLimit() == 0 ? Long.MAX_VALUE : request.getLimit();
        long messages = 0;
        for (int i = 0; i < numbers.size() && messages < limit; i++) {
            RedriveQueueRequest part = request.toBuilder()
                    .setPartition(numbers.get(i))
                    .setLimit(limit - messages)
                    .build();
            RedriveQueueResponse done = forward(
                            part.getQueue(), part.getPartition(), QueueServiceGrpc.getRedriveQueueMethod(), part)
                    .orElseGet(() -> here.apply(part));
            if (request.hasPartition()) {
                return done;
            }
            messages += done.getMessages();
        }
        return numbers.isEmpty()
                ? here.apply(request)
                : RedriveQueueResponse.newBuilder().setMessages(messages).build();
    }

    RewindQueueResponse rewind(RewindQueueRequest request, Function<RewindQueueRequest, RewindQueueResponse> here) {
        return split(request.getQueue(), request.hasPartition(), request.getPartition()).stream()
                .map(number -> request.toBuilder().setPartition(number).build())
                .map(part -> forward(
                                part.getQueue(), part.getPartition(), QueueServiceGrpc.getRewindQueueMethod(), part)
                        .orElseGet(() -> here.apply(part)))
                .reduce((all, more) -> all.toBuilder().mergeFrom(more).build())
                .orElseGet(() -> here.apply(request));
    }

    long purge(PurgeQueueRequest request, ToLongFunction<PurgeQueueRequest> here) {
        return split(request.getQueue(), request.hasPartition(), request.getPartition()).stream()
                .map(number -> request.toBuilder().setPartition(number).build())
                .map(part -> forward(part.getQueue(), part.getPartition(), QueueServiceGrpc.getPurgeQueueMethod(), part)
                        .map(PurgeQueueResponse::getMessages)
                        .orElseGet(() -> here.applyAsLong(part)))
                .reduce(Long::sum)
                .orElseGet(() -> here.applyAsLong(request));
    }

    /** Resolves one partition after the other, and leaves the rest to the next call when the time is up. */
    ResolveDeadMessagesResponse resolve(Topic topic, ResolveDeadMessagesRequest request, DeadMessageResolver here) {
        long endNanos = deadlines.ofCallAtMost(DeadMessageResolver.WORK);
        DeadMessageTally tally = new DeadMessageTally();
        boolean isFirst = true;
        boolean isStopped = false;
        for (var ranges :
                PartitionRanges.byPartition(topic, request.getRangesList()).entrySet()) {
            if (isStopped) {
                tally.leave(ranges.getValue());
                continue;
            }
            try {
                tally.add(atLeader(
                        topic,
                        ranges.getKey(),
                        QueueServiceGrpc.getResolveDeadMessagesMethod(),
                        request.toBuilder()
                                .clearRanges()
                                .addAllRanges(ranges.getValue())
                                .build(),
                        part -> here.resolve(Callers.current(), part, ranges.getKey(), deadlines.ofCall())));
                isStopped = deadlines.nanos().getAsLong() - endNanos >= 0;
            } catch (FaultException e) {
                if (isFirst || e.fault().effect() != Effect.NOT_WRITTEN) {
                    throw e;
                }
                // The next call reports the fault. In this one it would deny the changes to earlier partitions.
                tally.leave(ranges.getValue());
                isStopped = true;
            }
            isFirst = false;
        }
        return tally.response();
    }
}
