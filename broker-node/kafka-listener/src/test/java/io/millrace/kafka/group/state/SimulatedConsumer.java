package io.millrace.kafka.group.state;

import com.google.protobuf.ByteString;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** A client process in a {@link ConsumerGroupModel}. It has one request outstanding, which it repeats after a timeout. */
final class SimulatedConsumer {
    private static final int REBALANCE_MILLIS = 30_000;

    enum Kind {
        CONSUMER,
        EAGER,
        COOPERATIVE
    }

    private enum Next {
        JOIN,
        SYNC,
        HEARTBEAT
    }

    /** A request on its way to the coordinator. */
    interface Request {
        List<Action> deliver(KafkaGroup group, long now);
    }

    final Kind kind;
    final String instance;
    final Deque<Request> sent = new ArrayDeque<>();

    /** The partitions that the client reads, each with the number of times that it had moved before. */
    final Map<NamedPartition, Integer> owned = new LinkedHashMap<>();

    String id;
    int epoch;
    Set<String> topics;

    /** The outstanding request; 0: none. */
    long awaited;

    /** Processes the response that is on its way. */
    @Nullable
    Runnable response;

    /** The id under which the stored group has the client; empty: it was removed, perhaps without knowing it. */
    String storedId = "";

    /** Whether the client sends heartbeats, but releases nothing. */
    boolean isStuck;

    boolean isRunning = true;

    private final String assignor;
    private Set<NamedPartition> assignment = Set.of();
    private Next next = Next.JOIN;
    private boolean sendsAll = true;
    private boolean sendsOwned;
    private @Nullable ConsumerHeartbeat lastBeat;

    SimulatedConsumer(Kind kind, String name, String instance, Set<String> topics, String assignor) {
        this.kind = kind;
        this.id = kind == Kind.CONSUMER ? name : "";
        this.instance = instance;
        this.topics = topics;
        this.assignor = assignor;
    }

    void subscribe(Set<String> other) {
        topics = other;
        timeOut();
    }

    void timeOut() {
        awaited = 0;
        response = null;
        sendsAll = true;
        next = Next.JOIN;
    }

    /** Times out as librdkafka does: the next heartbeat has only the fields of the unanswered one. */
    void missResponse() {
        if (awaited != 0 && lastBeat != null) {
            awaited = 0;
            response = null;
            sendsAll |= lastBeat.isFull();
            sendsOwned |= lastBeat.owned() != null;
        }
    }

    /** Stops reading the partitions that are not assigned any more. */
    void release() {
        if (!isStuck && owned.keySet().retainAll(assignment)) {
            sendsOwned = true;
        }
    }

    void stop(long request, boolean leaves) {
        isRunning = false;
        owned.clear();
        timeOut();
        if (leaves && kind == Kind.CONSUMER) {
            sendHeartbeat(request, instance.isEmpty() ? ConsumerHeartbeat.LEAVE : ConsumerHeartbeat.LEAVE_TEMPORARILY);
        } else if (leaves && instance.isEmpty()) {
            sent.add((group, now) -> {
                var _ = group.leave(id, "", now);
                return group.tick(now);
            });
        }
    }

    void send(long request) {
        awaited = request;
        String member = id;
        int generation = epoch;
        if (kind == Kind.CONSUMER) {
            sendHeartbeat(request, epoch);
        } else if (next == Next.JOIN) {
            if (kind == Kind.EAGER) {
                owned.clear();
            }
            Join join = new Join(request, "consumer", classicMember(), "classic-" + request, true, true);
            sent.add((group, now) -> group.join(join, now));
        } else if (next == Next.SYNC) {
            sent.add((group, now) ->
                    group.sync(request, member, instance, generation, "consumer", "range", Map.of(), now));
        } else {
            sent.add((group, now) -> {
                short error = group.heartbeat(member, instance, generation, now);
                if (awaited == request) {
                    response = () -> ended(error);
                }
                return List.of();
            });
        }
    }

    private void sendHeartbeat(long request, int ofEpoch) {
        Set<PartitionId> ids = owned.keySet().stream().map(NamedPartition::id).collect(Collectors.toSet());
        String pattern = topics.isEmpty() ? ".*" : "";
        ConsumerHeartbeat beat = sendsAll
                ? new ConsumerHeartbeat(
                        id, instance, "", "", ofEpoch, REBALANCE_MILLIS, topics, pattern, assignor, null, ids)
                : new ConsumerHeartbeat(
                        id, instance, "", "", ofEpoch, -1, null, null, null, null, sendsOwned ? ids : null);
        lastBeat = beat;
        sendsAll = false;
        sendsOwned = false;
        sent.add((group, now) -> ((ConsumerGroup) group).heartbeat(request, beat, now));
    }

    /** Whether the client subscribes to a topic. A client of the consumer protocol without topics has a pattern. */
    boolean reads(String topic) {
        return topics.contains(topic) || (topics.isEmpty() && kind == Kind.CONSUMER);
    }

    /** Returns the client with a subscription that Kafka's own code has written. */
    Snapshot.Member classicMember() {
        List<TopicPartition> partitions = owned.keySet().stream()
                .map(one -> new TopicPartition(one.topic(), one.number()))
                .collect(Collectors.toCollection(ArrayList::new));
        ByteString metadata =
                ByteString.copyFrom(org.apache.kafka.clients.consumer.internals.ConsumerProtocol.serializeSubscription(
                        new ConsumerPartitionAssignor.Subscription(List.copyOf(topics), null, partitions)));
        return new Snapshot.Member(
                id,
                instance,
                "",
                "",
                20_000,
                REBALANCE_MILLIS,
                List.of(new Snapshot.Protocol("range", metadata)),
                ByteString.EMPTY);
    }

    void joined(String member, int ofEpoch) {
        awaited = 0;
        id = member;
        epoch = ofEpoch;
        next = Next.SYNC;
    }

    void assigned(Map<NamedPartition, Integer> partitions) {
        awaited = 0;
        assignment = partitions.keySet();
        sendsOwned |= !owned.keySet().containsAll(assignment);
        owned.putAll(partitions);
        next = Next.HEARTBEAT;
    }

    void ended(short error) {
        awaited = 0;
        if (error == KafkaError.NONE) {
            return;
        }
        timeOut();
        if (error != KafkaError.NOT_COORDINATOR && error != KafkaError.REBALANCE_IN_PROGRESS) {
            owned.clear();
            epoch = 0;
            id = kind == Kind.CONSUMER ? id : "";
            isStuck = false;
        }
    }
}
