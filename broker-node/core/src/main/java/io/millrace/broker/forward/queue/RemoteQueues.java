package io.millrace.broker.forward.queue;

import com.google.common.collect.Maps;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.MethodDescriptor;
import io.millrace.broker.access.Access;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Credential;
import io.millrace.broker.forward.AppendRelay;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.forward.Origin;
import io.millrace.broker.login.Logins;
import io.millrace.broker.metadata.exchange.NamespaceSet;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.QueueStats;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.error.FaultCodec;
import io.millrace.error.FaultException;
import io.millrace.v1.ExplainQueueRequest;
import io.millrace.v1.ProducePart;
import io.millrace.v1.ProduceResult;
import io.millrace.v1.PurgeQueueRequest;
import io.millrace.v1.PurgeQueueResponse;
import io.millrace.v1.QueueServiceGrpc;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;

/**
 * Translates operations on queues that other brokers lead into calls of their client API. These queues have topics with
 * one partition. Thread safe.
 */
final class RemoteQueues {
    private final Forwarding forwarding;
    private final Partitions partitions;

    /** The calls are those of this broker, which has checked the permissions of its clients. */
    private final Caller own;

    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final Map<Namespace, AppendRelay> appends = new HashMap<>();

    RemoteQueues(Forwarding forwarding, Partitions partitions, Logins logins) {
        this.forwarding = forwarding.view();
        this.partitions = partitions;
        this.own = logins.isPossible()
                ? logins.checked(Access.LOCAL_ADMINISTRATOR, "", new Credential.Checked())
                : Caller.anonymous("");
    }

    /** Runs a task whose calls are in a namespace. */
    private <V> V within(Namespace namespace, Supplier<V> task) {
        return Origin.as(own.in(namespace), task);
    }

    /** Returns the relay of a namespace. Ends those of deleted namespaces before it adds one. */
    @GuardedBy("lock")
    private AppendRelay appends(Namespace namespace) {
        AppendRelay relay = appends.get(namespace);
        if (relay == null) {
            NamespaceSet existing = partitions.image().namespaces();
            Map<Namespace, AppendRelay> ofDeleted = Maps.filterKeys(appends, known -> !existing.contains(known));
            ofDeleted.values().forEach(AppendRelay::end);
            ofDeleted.clear();
            relay = within(namespace, () -> forwarding.appends(() -> {}));
            appends.put(namespace, relay);
        }
        return relay;
    }

    /** Appends a batch at another broker. The future fails with a {@link FaultException}. */
    CompletableFuture<Void> append(int broker, Topic topic, ByteBuffer batch, long deadlineNanos) {
        ProducePart part = ProducePart.newBuilder()
                .setTopicId(IdBytes.of(topic.id()))
                .setTopic(topic.name())
                .setBatch(UnsafeByteOperations.unsafeWrap(batch))
                .build();
        CompletableFuture<List<ProduceResult>> answered;
        lock.lock();
        try {
            answered = appends(topic.namespace()).pass(broker, List.of(part), deadlineNanos);
        } finally {
            lock.unlock();
        }
        return answered.thenAccept(results -> {
            if (results.get(0).hasError()) {
                throw FaultCodec.decode(results.get(0).getError()).asException();
            }
        });
    }

    /** As {@link Forwarding#joinQueue}. */
    QueueDispatch.Session join(
            int broker, QualifiedName queue, UUID id, WorkerOptions options, WorkerListener listener) {
        return within(queue.namespace(), () -> forwarding.joinQueue(broker, queue.name(), id, options, listener));
    }

    /** Returns the counts of a queue. */
    CompletableFuture<QueueStats> status(Destination leader, QualifiedName queue) {
        ExplainQueueRequest explain = ExplainQueueRequest.newBuilder()
                .setQueue(queue.name())
                .setWithCounts(true)
                .build();
        return send(leader, queue, QueueServiceGrpc.getExplainQueueMethod(), explain)
                .thenApply(explained -> QueueStats.of(explained.getCounts()));
    }

    /** Drops the messages that wait, and returns their number. */
    CompletableFuture<Long> purge(Destination leader, QualifiedName queue) {
        PurgeQueueRequest request =
                PurgeQueueRequest.newBuilder().setQueue(queue.name()).build();
        return send(leader, queue, QueueServiceGrpc.getPurgeQueueMethod(), request)
                .thenApply(PurgeQueueResponse::getMessages);
    }

    private <Q, A> CompletableFuture<A> send(
            Destination leader, QualifiedName queue, MethodDescriptor<Q, A> method, Q request) {
        return within(queue.namespace(), () -> forwarding.send(leader, method, request));
    }

    /** Ends all calls to other brokers. */
    void close() {
        forwarding.close();
    }
}
