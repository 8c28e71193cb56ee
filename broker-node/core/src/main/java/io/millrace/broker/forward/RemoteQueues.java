package io.millrace.broker.forward;

import com.google.common.collect.Maps;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.millrace.broker.access.Access;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Credential;
import io.millrace.broker.cluster.SilentBrokers;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.login.Logins;
import io.millrace.broker.metadata.exchange.NamespaceSet;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.QueueReason;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.tls.PeerTls;
import io.millrace.error.FaultCodec;
import io.millrace.error.FaultException;
import io.millrace.v1.DescribeQueueRequest;
import io.millrace.v1.ExplainQueueRequest;
import io.millrace.v1.ProducePart;
import io.millrace.v1.ProduceResult;
import io.millrace.v1.PurgeQueueRequest;
import io.millrace.v1.QueuePartition;
import io.millrace.v1.QueuePartitionReason;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import io.netty.channel.EventLoopGroup;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The queues that other brokers lead, for front-ends whose clients reach only this broker. These queues have topics
 * with one partition. Thread safe.
 */
public final class RemoteQueues implements AutoCloseable {
    /** This broker leads the queue, or the leader is not known. */
    public static final int HERE = Leaders.HERE;

    private final Leaders leaders;
    private final Outcomes outcomes;
    private final HomeCalls calls;

    /** The calls are those of this broker, which has checked the rights of its clients. */
    private final Caller own;

    private final Partitions partitions;
    private final Traffic traffic = new Traffic();
    private final LongSupplier nanos;

    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final Map<Namespace, AppendRelay> appends = new HashMap<>();

    /**
     * @param self this broker
     * @param loops the NIO event loops of the front-end, so that a forwarded message needs no other thread
     */
    public RemoteQueues(
            int self,
            Partitions partitions,
            SilentBrokers silentBrokers,
            BrokerConfig.Limits limits,
            PeerTls tls,
            EventLoopGroup loops,
            Logins logins,
            LongSupplier nanos) {
        this.partitions = partitions;
        this.nanos = nanos;
        this.leaders =
                new Leaders(self, partitions, limits.maxBatchBytes(), limits.maxCallsPerConnection(), tls, loops);
        silentBrokers.listen(leaders::silent);
        this.outcomes = new Outcomes(self);
        this.calls = new HomeCalls(leaders, outcomes, traffic, nanos);
        this.own = logins.isPossible()
                ? logins.checked(Access.LOCAL_ADMINISTRATOR, "", new Credential.Checked())
                : Caller.anonymous("");
    }

    /** Runs a task whose calls are in a namespace. */
    private <V> V within(Namespace namespace, Supplier<V> task) {
        return Origin.within(Origin.in(Context.ROOT, own.in(namespace), null), task);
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
            relay = within(namespace, () -> new AppendRelay(leaders, outcomes, traffic, () -> {}, nanos));
            appends.put(namespace, relay);
        }
        return relay;
    }

    /**
     * The state of a queue at its leader.
     *
     * @param pending unfinished messages, with those that workers have
     * @param consumers workers at all brokers that wait for messages
     */
    public record Status(long pending, long leased, int consumers, QueueReason reason) {}

    /** Returns the other broker that leads the queues of a topic, or {@link #HERE}. */
    public int leader(Topic topic) {
        return leaders.of(topic.id(), topic.qualifiedName(), 0);
    }

    /** Appends a batch at another broker. The future fails with a {@link FaultException}. */
    public CompletableFuture<Void> append(int broker, Topic topic, ByteBuffer batch, long deadlineNanos) {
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

    /**
     * Adds a worker at another broker.
     *
     * @param id the same on each stream of the worker
     * @param isPolling the worker only asks for single messages, and does not count as a consumer
     * @param line called on network threads
     */
    public QueueDispatch.Session join(
            int broker, QualifiedName queue, UUID id, boolean isPolling, WorkerListener line) {
        ClientCall<WorkRequest, WorkResponse> call = leaders.stream(
                broker,
                QueueServiceGrpc.getWorkMethod(),
                within(queue.namespace(), () -> Origin.with(Origin.current(), CallOptions.DEFAULT)));
        return WorkRelay.begin(broker, call, outcomes, queue.name(), id, isPolling, line);
    }

    /** Returns the state of a queue. Blocks for up to the deadline. */
    public Status status(int broker, QualifiedName queue, long deadlineNanos) {
        return within(queue.namespace(), () -> describe(broker, queue.name(), deadlineNanos));
    }

    private Status describe(int broker, String queue, long deadlineNanos) {
        QueuePartition partition = calls.ask(
                        broker,
                        QueueServiceGrpc.getDescribeQueueMethod(),
                        DescribeQueueRequest.newBuilder().setQueue(queue).build(),
                        deadlineNanos)
                .getPartitions(0);
        if (partition.hasError()) {
            throw FaultCodec.decode(partition.getError()).asException();
        }
        QueuePartitionReason reason = calls.ask(
                        broker,
                        QueueServiceGrpc.getExplainQueueMethod(),
                        ExplainQueueRequest.newBuilder().setQueue(queue).build(),
                        deadlineNanos)
                .getPartitions(0);
        QueueReason why = QueueReason.valueOf(reason.getReason().name());
        int atLeast = why == QueueReason.NO_WORKERS ? 0 : 1; // earlier releases do not count consumers
        return new Status(
                partition.getPending(),
                reason.getLeased(),
                reason.hasConsumers() ? reason.getConsumers() : atLeast,
                why);
    }

    /** Closes the connections to the other brokers. */
    @Override
    public void close() {
        leaders.close();
    }

    /** Drops the messages that wait, and returns their number. Blocks for up to the deadline. */
    public long purge(int broker, QualifiedName queue, long deadlineNanos) {
        PurgeQueueRequest request =
                PurgeQueueRequest.newBuilder().setQueue(queue.name()).build();
        return within(
                queue.namespace(),
                () -> calls.ask(broker, QueueServiceGrpc.getPurgeQueueMethod(), request, deadlineNanos)
                        .getMessages());
    }
}
