package io.millrace.amqp.topology;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Declaration;
import io.millrace.amqp.queue.QueueLeader;
import io.millrace.amqp.queue.QueueOperations;
import io.millrace.amqp.queue.Replies;
import io.millrace.amqp.queue.Vhosts;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.RouteAuthors;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.core.Core;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.policy.PolicyKey;
import io.millrace.broker.metadata.policy.PolicySet;
import io.millrace.broker.metadata.policy.PolicyTarget;
import io.millrace.broker.metadata.policy.QueueConfig;
import io.millrace.broker.metadata.replica.MetadataCopy;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.name.TopicName;
import io.millrace.broker.queue.worker.QueueStats;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The queues of the cluster as AMQP clients see them. A queue is a topic with one partition and a work queue on it.
 * Thread safe. Calls that change queues return futures, which fail with an {@link AmqpException} or a fault; changes of
 * one name run one after the other.
 */
public final class AmqpQueues {
    private static final Logger LOG = LoggerFactory.getLogger(AmqpQueues.class);

    private final Core core;
    private final QueueOperations operations;
    private final Executor calls;
    private final Consumers consumers = new Consumers();
    private final Map<QualifiedName, CompletableFuture<?>> turns = new ConcurrentHashMap<>();
    private final PendingRejects rejects = new PendingRejects();
    private final QueueTopics topics;
    private final ExclusiveQueues exclusive;
    private final AutoDeletes autoDeletes;

    public AmqpQueues(Core core, BrokerConfig config, QueueOperations operations, FrontEndContext context) {
        LongSupplier nanos = context.nanos();
        this.core = core;
        this.operations = operations;
        this.calls = context.calls();
        this.topics = new QueueTopics(core, config, operations, rejects, calls, nanos);
        this.exclusive = new ExclusiveQueues(
                config.cluster().brokerId(), core.partitions(), context.health(), this, operations, nanos);
        this.autoDeletes = new AutoDeletes(core.metadata(), this, operations, consumers, nanos);
    }

    /** The figures of a queue: messages that wait, and consumers. */
    public record Figures(String queue, long messages, int consumers) {}

    /**
     * What a client wants to declare.
     *
     * @param claimsRoute whether the declarer becomes the author of an existing dead-letter route that has none. An import
     *     must not, because it repeats the declarations of others
     */
    public record Wanted(
            Caller declarer,
            QualifiedName queue,
            boolean durable,
            boolean exclusive,
            boolean autoDelete,
            Map<String, @Nullable Object> arguments,
            boolean claimsRoute) {}

    /** Returns a queue; null: there is none. */
    public @Nullable AmqpQueue find(QualifiedName name) {
        Topic topic = core.partitions().image().queueTopic(name);
        QueueEntry entry = topic == null ? null : topic.queues().get(name.name());
        return topic == null || entry == null || entry.state() != QueueEntry.State.LIVE
                ? null
                : new AmqpQueue(topic, entry);
    }

    /**
     * Returns a queue that a connection may use.
     *
     * @throws AmqpException if there is none, or if it is exclusive to another connection
     */
    public AmqpQueue get(QualifiedName name, UUID connection) {
        AmqpQueue queue = find(name);
        if (queue == null) {
            throw Replies.noQueue(name);
        }
        if (queue.declared().exclusive() && !exclusive.isOwner(connection, queue)) {
            throw Declaration.locked(name);
        }
        return queue;
    }

    /**
     * Declares a queue, and returns its figures.
     *
     * @param beforeCreation runs on any thread if the queue does not exist, and throws to refuse it
     */
    public CompletableFuture<Figures> declare(Wanted wanted, UUID connection, Runnable beforeCreation) {
        Declaration declaration =
                Declaration.of(wanted.durable(), wanted.exclusive(), wanted.autoDelete(), wanted.arguments());
        return inTurn(wanted.queue(), () -> declare(wanted, declaration, connection, beforeCreation));
    }

    private CompletableFuture<Figures> declare(
            Wanted wanted, Declaration declaration, UUID connection, Runnable beforeCreation) {
        QualifiedName name = wanted.queue();
        Supplier<CompletableFuture<Figures>> fresh = () -> {
            beforeCreation.run();
            return create(wanted.declarer(), name, declaration, connection)
                    .thenApply(done -> new Figures(name.name(), 0, 0));
        };
        AmqpQueue known = find(name);
        if (known == null) {
            return fresh.get();
        }
        CompletableFuture<Figures> again = run(() -> exclusive.isAbandoned(known))
                .thenCompose(
                        isAbandoned -> isAbandoned ? topics.delete(known) : CompletableFuture.completedFuture(false))
                .thenCompose(any -> run(() -> again(wanted, declaration, connection)));
        // The queue is gone if it was abandoned, or if another broker has deleted it meanwhile.
        return again.handle((figures, failure) -> find(name) == null)
                .thenCompose(isGone -> isGone ? fresh.get() : again);
    }

    private Figures again(Wanted wanted, Declaration declaration, UUID connection) {
        QualifiedName name = wanted.queue();
        AmqpQueue known = get(name, connection);
        checkEquivalent(name, known.declared(), declaration);
        Figures figures = use(known);
        if (figures.consumers() == 0) {
            autoDeletes.renew(known);
        }
        if (wanted.claimsRoute()
                && usesDefaultExchange(declaration)
                && lacksDeclarer(known)
                && wanted.declarer().may(Operation.READ, Resource.queue(name.name()))) {
            changeLater(known, now -> storeDeclarer(now, wanted.declarer()));
        }
        return figures;
    }

    private static boolean usesDefaultExchange(Declaration declaration) {
        return "".equals(declaration.config().argument(PolicyKey.DEAD_LETTER_EXCHANGE.argument()));
    }

    /** Earlier releases stored queues without a declarer. */
    private boolean lacksDeclarer(AmqpQueue queue) {
        return queue.isDeclared() && queue.topic().queueConfig().declarer().isEmpty();
    }

    /** Makes a user who has the rights to create a queue the author of its dead-letter route. Blocks. */
    private void storeDeclarer(AmqpQueue queue, Caller declarer) {
        if (lacksDeclarer(queue)) {
            Map<String, String> added = Map.of(QueueConfig.DECLARER, RouteAuthors.declarer(declarer));
            var _ = core.metadata()
                    .topics()
                    .alter(queue.topic().id(), new TopicChanges.Settings(Map.of(), Set.of(), added, Set.of()));
        }
    }

    /** Checks that a queue can be created, and returns the declaration that it would have. */
    public Declaration checkNew(QualifiedName name, Declaration wanted) {
        if (name.name().startsWith("amq.") && !name.name().startsWith("amq.gen-")) {
            throw new AmqpException(
                    ReplyCode.ACCESS_REFUSED, "queue name '" + name.name() + "' contains reserved prefix 'amq.*'");
        }
        Fault invalid = TopicName.queueFault(name.name());
        if (invalid != null) {
            throw Replies.of(invalid, name);
        }
        ClusterImage image = core.partitions().image();
        PolicySet policies = image.policies(name.namespace());
        Declaration typed = policies.hasQuorumDefault() ? wanted.withQuorumDefault() : wanted;
        try {
            policies.checkName(typed.config().type(), name.name());
        } catch (FaultException e) {
            throw AmqpException.preconditionFailed(e.fault().message());
        }
        return typed.forNewQueue();
    }

    /** Creates a queue on a copy of the metadata. */
    public void planCreate(QualifiedName name, Declaration wanted, MetadataCopy copy) {
        topics.planCreate(name, checkNew(name, wanted), copy);
    }

    /** Checks another declaration of a queue. One without a type matches a classic queue, and one of the default type. */
    public void checkEquivalent(QualifiedName name, Declaration known, Declaration later) {
        boolean hasDefaultType =
                core.partitions().image().policies(name.namespace()).hasQuorumDefault()
                        && known.config().type() == PolicyTarget.QUORUM_QUEUE;
        known.check(name, hasDefaultType ? later.withQuorumDefault() : later);
    }

    private CompletableFuture<Boolean> create(
            Caller declarer, QualifiedName name, Declaration wanted, UUID connection) {
        Declaration declaration = checkNew(name, wanted);
        Map<String, String> stored = new HashMap<>(declaration.stored());
        if (declaration.exclusive()) {
            stored.putAll(exclusive.claim(connection));
        }
        if (usesDefaultExchange(declaration)) {
            stored.put(QueueConfig.DECLARER, RouteAuthors.declarer(declarer));
        }
        return topics.create(name, declaration, stored).handle((done, failure) -> {
            if (failure == null) {
                return true;
            }
            Fault fault = Waiting.faultOf(failure, name.name());
            if (fault.code() != ErrorCode.QUEUE_ALREADY_EXISTS) {
                throw new FaultException(fault, failure);
            }
            // Another broker's client was faster.
            checkEquivalent(name, get(name, connection).declared(), wanted);
            return true;
        });
    }

    /** As {@link #figures}, and restarts the queue's {@code x-expires}. */
    public CompletableFuture<Figures> declarePassive(QualifiedName name, UUID connection) {
        return after(turns.get(name)).thenCompose(any -> run(() -> use(get(name, connection))));
    }

    private Figures use(AmqpQueue queue) {
        if (queue.policy().expiresMillis() > 0) {
            operations.use(queue);
        }
        return figures(queue);
    }

    /** Returns the figures of a queue, after the changes of it that have begun. */
    public CompletableFuture<Figures> figures(QualifiedName name, UUID connection) {
        return after(turns.get(name)).thenCompose(any -> run(() -> figures(get(name, connection))));
    }

    private Figures figures(AmqpQueue queue) {
        QueueStats status = operations.status(queue);
        return new Figures(
                queue.name(),
                queue.policy().kept(status.ready()),
                // The leader may not know this broker's newest consumers yet.
                Math.max(status.consumers(), consumers.of(queue.entry().id())));
    }

    /** Drops the messages that wait, and returns their number. */
    public CompletableFuture<Long> purge(QualifiedName name, UUID connection) {
        return run(() -> {
            AmqpQueue queue = get(name, connection);
            topics.applyLimits(queue);
            return operations.purge(queue);
        });
    }

    /** Notes settlements that may cause dead letters. A deletion of the queue through this listener waits for them. */
    public void rejecting(AmqpQueue queue, CompletableFuture<?> stored) {
        rejects.add(queue.entry().id(), stored);
    }

    /** Deletes a queue, and returns how many messages waited in it. It is no error if there is none. */
    public CompletableFuture<Long> delete(QualifiedName name, UUID connection, boolean ifUnused, boolean ifEmpty) {
        return inTurn(name, () -> {
            if (find(name) == null) {
                return CompletableFuture.completedFuture(0L);
            }
            AmqpQueue queue = get(name, connection);
            return run(() -> deletable(queue, ifUnused, ifEmpty))
                    .thenCompose(messages -> topics.delete(queue).thenApply(done -> messages));
        });
    }

    /** Returns the number of messages of a queue that may be deleted. */
    private long deletable(AmqpQueue queue, boolean ifUnused, boolean ifEmpty) {
        Figures figures = figures(queue);
        if (ifUnused && figures.consumers() > 0) {
            throw AmqpException.preconditionFailed(Vhosts.queue(queue.qualifiedName()) + " in use");
        }
        if (ifEmpty && figures.messages() > 0) {
            throw AmqpException.preconditionFailed(Vhosts.queue(queue.qualifiedName()) + " is not empty");
        }
        return figures.messages();
    }

    /** Deletes the exclusive queues of a connection that has ended. The future does not fail. */
    public CompletableFuture<?> ended(UUID connection) {
        return exclusive.ended(connection);
    }

    /** Deletes the exclusive queues of this broker's connections before its start. Called before clients connect. */
    public void deleteAbandoned() {
        exclusive.look();
    }

    /** Deletes the exclusive and auto-delete queues whose clients are lost. Called by one thread at a time. */
    public void deleteOrphans() {
        exclusive.look();
        autoDeletes.look();
    }

    /** Whether a change of a queue is in progress. Periodic checks skip it, so that their changes do not pile up. */
    boolean isChanging(AmqpQueue queue) {
        return turns.containsKey(queue.qualifiedName());
    }

    /** Begins {@link #deleteIf}. */
    void deleteLater(AmqpQueue queue, Predicate<AmqpQueue> isStillWanted) {
        var _ = deleteIf(queue, isStillWanted);
    }

    /**
     * Deletes a queue if it is still the same one, and a condition holds.
     *
     * @param isStillWanted gets the queue's current metadata, and may block
     * @return completes when the attempt has ended; a failure is logged
     */
    CompletableFuture<?> deleteIf(AmqpQueue queue, Predicate<AmqpQueue> isStillWanted) {
        return later(
                queue,
                "delete",
                now -> run(() -> isStillWanted.test(now))
                        .thenCompose(
                                isWanted -> isWanted ? topics.delete(now) : CompletableFuture.completedFuture(false)));
    }

    /**
     * Changes a queue if it is still the same one.
     *
     * @param change gets the queue's current metadata, and may block
     */
    void changeLater(AmqpQueue queue, Consumer<AmqpQueue> change) {
        var _ = later(
                queue,
                "update",
                now -> run(() -> {
                    change.accept(now);
                    return true;
                }));
    }

    private CompletableFuture<?> later(
            AmqpQueue queue, String what, Function<AmqpQueue, CompletableFuture<Boolean>> change) {
        return inTurn(queue.qualifiedName(), () -> {
                    AmqpQueue now = find(queue.qualifiedName());
                    return now != null && now.entry().id().equals(queue.entry().id())
                            ? change.apply(now)
                            : CompletableFuture.completedFuture(false);
                })
                .exceptionally(failure -> {
                    if (operations.exists(queue)) {
                        LOG.warn("Failed to {} queue {}: {}", what, queue.qualifiedName(), failure.getMessage());
                    }
                    return false;
                });
    }

    /** Returns the leader of a queue, for its workers. */
    public QueueLeader leader(AmqpQueue queue) {
        return operations.workers(queue);
    }

    /**
     * Notes a new consumer at this broker.
     *
     * @throws AmqpException if it conflicts with another consumer here
     */
    public void addConsumer(AmqpQueue queue, WorkerOptions options) {
        consumers.add(queue, options.isExclusive());
        autoDeletes.joined(queue);
    }

    /** Notes the end of a consumer, and calls {@link #deleteIfUnused}. */
    public CompletableFuture<?> removeConsumer(AmqpQueue queue) {
        consumers.remove(queue);
        return deleteIfUnused(queue);
    }

    /** Deletes an auto-delete queue whose last consumer has ended. The future does not fail. */
    public CompletableFuture<?> deleteIfUnused(AmqpQueue queue) {
        return autoDeletes.left(queue);
    }

    private <T> CompletableFuture<T> run(Supplier<T> work) {
        return CompletableFuture.completedFuture(true).thenApplyAsync(any -> work.get(), calls);
    }

    private static CompletableFuture<Boolean> after(@Nullable CompletableFuture<?> turn) {
        return turn == null ? CompletableFuture.completedFuture(true) : turn.handle((any, failure) -> true);
    }

    /** @param work does not block */
    private <T> CompletableFuture<T> inTurn(QualifiedName name, Supplier<CompletableFuture<T>> work) {
        CompletableFuture<T> mine = new CompletableFuture<>();
        var _ = after(turns.put(name, mine)).thenCompose(any -> work.get()).whenComplete((result, failure) -> {
            turns.remove(name, mine);
            if (failure == null) {
                mine.complete(result);
            } else {
                mine.completeExceptionally(failure);
            }
        });
        return mine;
    }
}
