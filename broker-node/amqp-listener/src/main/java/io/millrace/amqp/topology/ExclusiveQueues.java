package io.millrace.amqp.topology;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.QueueOperations;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.SelectedTopics;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.policy.QueueConfig;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.ops.ClusterHealth;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Deletes exclusive queues when their connection has ended. The connection's broker does that. If that broker is lost,
 * the queue's leader does. Thread safe, but {@link #look} is called by one thread at a time.
 */
final class ExclusiveQueues {
    /** The queue's owner as {@code broker/connection}, in the topic's stored settings. */
    private static final String OWNER = QueueConfig.OWNER;

    /** How long the queues of an unreachable broker stay, unless a client declares them again. */
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final String self;
    private final Partitions partitions;
    private final ClusterHealth health;
    private final AmqpQueues queues;
    private final QueueOperations operations;
    private final LongSupplier nanos;

    /** The owners whose connections to this broker are open. */
    private final Set<String> owners = ConcurrentHashMap.newKeySet();

    // Used by look() only:
    private final SelectedTopics owned =
            new SelectedTopics(topic -> !owner(topic).isEmpty());
    private final Map<String, Long> lostSinceNanos = new HashMap<>();

    ExclusiveQueues(
            int self,
            Partitions partitions,
            ClusterHealth health,
            AmqpQueues queues,
            QueueOperations operations,
            LongSupplier nanos) {
        this.self = Integer.toString(self);
        this.partitions = partitions;
        this.health = health;
        this.queues = queues;
        this.operations = operations;
        this.nanos = nanos;
    }

    private String owner(UUID connection) {
        return self + "/" + connection;
    }

    /** Returns the owner of a topic's queue; empty: the queue is not exclusive. */
    private static String owner(Topic topic) {
        return topic.foreignConfig().getOrDefault(OWNER, "");
    }

    private static String broker(Topic topic) {
        String owner = owner(topic);
        return owner.substring(0, Math.max(0, owner.indexOf('/')));
    }

    /** Notes that a connection creates an exclusive queue. Returns the settings to be stored with its topic. */
    Map<String, String> claim(UUID connection) {
        owners.add(owner(connection));
        return Map.of(OWNER, owner(connection));
    }

    boolean isOwner(UUID connection, AmqpQueue queue) {
        return owner(connection).equals(owner(queue.topic()));
    }

    /** Deletes the queues of a connection that has ended. */
    CompletableFuture<?> ended(UUID connection) {
        String owner = owner(connection);
        if (!owners.remove(owner)) {
            return CompletableFuture.completedFuture(false);
        }
        List<Topic> topics = partitions.image().topics().withQueues().stream()
                .filter(topic -> owner(topic).equals(owner))
                .toList();
        return CompletableFuture.allOf(AmqpQueue.of(topics).stream()
                .map(queue -> queues.deleteIf(queue, now -> true))
                .toArray(CompletableFuture[]::new));
    }

    /** Whether a queue is exclusive to a connection that has ended, or whose broker is unreachable. */
    boolean isAbandoned(AmqpQueue queue) {
        return queue.declared().exclusive()
                && (hasEnded(queue.topic()) || lostBrokers().contains(broker(queue.topic())));
    }

    private boolean hasEnded(Topic topic) {
        return broker(topic).equals(self) && !owners.contains(owner(topic));
    }

    /** Returns the unreachable brokers. There are none for a broker in a minority, which may be cut off itself. */
    private Set<String> lostBrokers() {
        Set<Integer> reachable = health.glance().reachable();
        Map<Integer, BrokerEntry> brokers = partitions.image().brokers();
        long members = brokers.values().stream()
                .filter(broker -> broker.state() != BrokerEntry.State.REMOVED)
                .count();
        return brokers.keySet().stream()
                .filter(broker -> 2L * reachable.size() > members && !reachable.contains(broker))
                .map(String::valueOf)
                .collect(Collectors.toSet());
    }

    /** Deletes the queues of lost brokers, and those that are left from this broker's earlier connections. */
    void look() {
        Collection<Topic> topics = owned.in(partitions.image().topics());
        long now = nanos.getAsLong();
        Set<String> lost = topics.isEmpty() ? Set.of() : lostBrokers();
        lostSinceNanos.keySet().retainAll(lost);
        lost.forEach(broker -> lostSinceNanos.putIfAbsent(broker, now));
        List<Topic> due = topics.stream()
                .filter(topic ->
                        hasEnded(topic) || now - lostSinceNanos.getOrDefault(broker(topic), now) > PATIENCE.toNanos())
                .toList();
        for (AmqpQueue queue : AmqpQueue.of(due)) {
            if (!queues.isChanging(queue) && (hasEnded(queue.topic()) || operations.isKnownLeader(queue))) {
                queues.deleteLater(queue, this::isAbandoned);
            }
        }
    }
}
