package io.millrace.broker.forward.queue;

import io.millrace.broker.access.Caller;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.login.Logins;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.produce.Appends;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.QueueStats;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.NewBatch;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Runs operations at the leaders of queues with one partition, for a listener whose clients know no leaders. The listener has
 * checked the rights of its client, so the operations have those of this broker. Thread safe; no method blocks.
 */
public final class ListenerQueues implements AutoCloseable {
    private final QueueRouter router;
    private final Appends appends;
    private final QueueDispatch dispatch;

    /** The calls to other brokers, or null if this broker is standalone. */
    private final @Nullable RemoteQueues others;

    public ListenerQueues(QueueRouter router, Appends appends, QueueDispatch dispatch, Logins logins) {
        Forwarding forwarding = router.forwarding();
        this.router = router;
        this.appends = appends;
        this.dispatch = dispatch;
        this.others = forwarding == null ? null : new RemoteQueues(forwarding, router.partitions(), logins);
    }

    /** Returns the caller of a listener's operations on this broker. */
    public static Caller caller(Namespace namespace) {
        return Caller.anonymous("").in(namespace);
    }

    public boolean exists(Topic topic, String queue) {
        Topic now = router.partitions().image().topic(topic.id());
        QueueEntry entry = now == null ? null : now.queues().get(queue);
        return entry != null && entry.state() == QueueEntry.State.LIVE;
    }

    /** Appends a batch, once. The future fails with a {@link FaultException}. */
    public CompletableFuture<?> append(Topic topic, ByteBuffer batch, long deadlineNanos) {
        int leader = router.leader(topic, 0);
        return leader == Forwarding.HERE
                ? appends.append(
                        caller(topic.namespace()), topic.id(), topic.name(), 0, batch, NewBatch.ANY_END, deadlineNanos)
                : others().append(leader, topic, batch, deadlineNanos);
    }

    /** Opens the stream of a worker at a broker that {@link QueueRouter#leader} has returned. */
    public QueueDispatch.Session join(
            int leader, Topic topic, String queue, UUID worker, WorkerOptions options, WorkerListener listener) {
        if (!exists(topic, queue)) {
            throw deleted(queue); // Another queue may have its name by now.
        }
        return leader == Forwarding.HERE
                ? dispatch.join(caller(topic.namespace()), queue, worker, options, listener)
                : others().join(leader, topic.namespace().qualify(queue), worker, options, listener);
    }

    /** Returns the counts of a queue. */
    public CompletableFuture<QueueStats> status(CallScope scope, Topic topic, String queue) {
        return atLeader(scope, topic, queue, dispatch::count, (leader, name) -> others().status(leader, name));
    }

    /** Drops the messages that wait, and returns their number. */
    public CompletableFuture<Long> purge(CallScope scope, Topic topic, String queue) {
        return atLeader(scope, topic, queue, dispatch::purge, (leader, name) -> others().purge(leader, name));
    }

    /** Retries a call while the leader changes, or has not created the queue or its partition yet. */
    private <T> CompletableFuture<T> atLeader(
            CallScope scope,
            Topic topic,
            String queue,
            BiFunction<Caller, String, CompletableFuture<T>> local,
            BiFunction<Destination, QualifiedName, CompletableFuture<T>> remote) {
        String resource = QueueEntry.resource(queue);
        CallPolicy policy = CallPolicy.retrying(fault -> isTransient(fault.code()) && exists(topic, queue));
        Router.Call<T> call = leader -> leader.isLocal()
                ? scope.resumeByDeadline(local.apply(caller(topic.namespace()), queue), resource)
                : remote.apply(leader, topic.namespace().qualify(queue));
        return scope.start(() -> router.router().atLeader(scope, CallTarget.partition(topic, 0), policy, call))
                .exceptionally(failure -> {
                    throw exists(topic, queue)
                            ? new FaultException(Waiting.faultOf(failure, resource), failure)
                            : deleted(queue);
                });
    }

    private static boolean isTransient(ErrorCode code) {
        return code.retry() != ErrorCode.Retry.NEVER
                || code == ErrorCode.UNKNOWN_QUEUE
                || code == ErrorCode.UNKNOWN_PARTITION;
    }

    private static FaultException deleted(String queue) {
        return Faults.failed(ErrorCode.UNKNOWN_QUEUE, QueueEntry.resource(queue), "The queue was deleted.");
    }

    private RemoteQueues others() {
        return Objects.requireNonNull(others, "A standalone broker cannot forward queue requests");
    }

    /** Ends all calls to other brokers. */
    @Override
    public void close() {
        if (others != null) {
            others.close();
        }
    }
}
