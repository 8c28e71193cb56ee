package io.millrace.kafka.api.share;

import com.google.common.collect.Iterables;
import io.millrace.broker.access.Operation;
import io.millrace.broker.group.GroupMemory;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.broker.share.Acknowledgement;
import io.millrace.broker.share.ShareQueues;
import io.millrace.broker.share.ShareSession;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.queue.QueueChange.Kind;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * A share session as the protocol has it: an epoch and a set of partitions. Each request checks the rights, the leaders
 * and the queues again. Owned by the thread of the connection that opened it.
 */
final class OpenSession {
    private static final int SESSION_BYTES = 1024;

    /** Each request checks all partitions of its session, and its response may have an error for each. */
    private static final int MAX_PARTITIONS = 100_000;

    /** The longest wait of a fetch with an error. Without any, the client would spin until it has new metadata. */
    private static final long ERROR_WAIT_MILLIS = 100;

    private final KafkaCore core;
    private final ShareSession session;
    private final Executor thread;
    private final GroupMemory memory;
    private final GroupMemory.Account account;
    private SessionPartitions partitions = SessionPartitions.NONE;
    private CompletableFuture<?> lastRequest = CompletableFuture.completedFuture(null);
    private int nextEpoch;
    private int lockMillis;
    private boolean isClosed;

    OpenSession(KafkaCore core, ShareSession.Context context) {
        this.core = core;
        this.session = new ShareSession(context);
        this.thread = context.thread();
        this.memory = core.core().groups().classic().memory();
        this.account = memory.open();
    }

    /** Runs a request after the earlier ones, which may be of other connections. It ends a fetch's wait for records. */
    CompletableFuture<ShareResponse> inTurn(Supplier<CompletableFuture<ShareResponse>> request) {
        session.endWait();
        CompletableFuture<ShareResponse> response = lastRequest.isDone()
                ? request.get()
                : lastRequest.handle((result, failure) -> request).thenComposeAsync(Supplier::get, thread);
        lastRequest = response.handle((result, failure) -> true); // The response's records must not stay in memory.
        return response;
    }

    /** Whether no request has been accepted yet. */
    boolean isNew() {
        return nextEpoch == 0;
    }

    boolean isClosed() {
        return isClosed;
    }

    boolean accepts(int epoch) {
        return epoch == ShareRequest.OPEN || epoch == ShareRequest.CLOSE || epoch == nextEpoch;
    }

    /** Applies the epoch and the partitions of a request. Faults: OVERLOADED, and nothing has changed. */
    void advance(ShareRequest request, Call call) {
        ShareRequest.Fetch fetch = request.fetch();
        if (fetch != null) {
            String resource = GroupName.resource(request.group());
            SessionPartitions next = (request.epoch() == ShareRequest.OPEN ? SessionPartitions.NONE : partitions)
                    .changed(request.partitions().keySet(), fetch.forgotten());
            if (next.size() > MAX_PARTITIONS) {
                throw Faults.failed(
                        ErrorCode.OVERLOADED,
                        resource,
                        "A share session can have at most " + MAX_PARTITIONS
                                + " partitions. Subscribe to fewer topics.");
            }
            memory.admit(
                    call.login(), (isNew() ? SESSION_BYTES : 0) + next.heapBytes() - partitions.heapBytes(), resource);
            partitions = next;
        }
        nextEpoch = request.epoch() == Integer.MAX_VALUE ? 1 : request.epoch() + 1;
        account();
    }

    private void account() {
        account.settle(isClosed ? 0 : SESSION_BYTES + partitions.heapBytes() + session.heapBytes());
    }

    CompletableFuture<ShareResponse> run(ShareRequest request, Call call) {
        Map<PartitionId, Fault> unreadable = new TreeMap<>(ShareRequest.ORDER);
        Map<PartitionId, Fault> refused = new TreeMap<>(ShareRequest.ORDER);
        Map<UUID, ShareSession.Source> sources = sources(request.group(), call, unreadable);
        Map<PartitionId, List<Acknowledgement>> acknowledgements = acknowledgements(request, call, refused);
        ShareRequest.Fetch fetch = request.fetch();
        CompletableFuture<ShareSession.Result> result;
        if (fetch == null
                || fetch.maxRecords() <= 0
                || partitions.size() == 0
                || request.epoch() == ShareRequest.CLOSE) {
            unreadable.clear();
            result = session.exchange(sources, acknowledgements, 0, 0);
        } else {
            result = session.exchange(sources, acknowledgements, fetch.maxRecords(), fetch.maxBytes());
            limitWait(
                    result,
                    unreadable.isEmpty() ? fetch.maxWaitMillis() : Math.min(fetch.maxWaitMillis(), ERROR_WAIT_MILLIS));
        }
        return result.thenApply(done -> {
            account();
            refused.putAll(done.faults());
            Map<UUID, Map<Integer, ShareResponse.Partition>> topics = new TreeMap<>();
            for (PartitionId one : Iterables.concat(
                    request.partitions().keySet(),
                    unreadable.keySet(),
                    done.records().keySet())) {
                topics.computeIfAbsent(one.topic(), any -> new TreeMap<>())
                        .put(
                                one.number(),
                                new ShareResponse.Partition(
                                        done.records().getOrDefault(one, List.of()),
                                        unreadable.get(one),
                                        refused.get(one)));
            }
            return new ShareResponse(KafkaError.NONE, null, lockMillis, topics);
        });
    }

    private void limitWait(CompletableFuture<?> result, long millis) {
        Runnable end = () -> {
            if (!result.isDone()) {
                session.endWait();
            }
        };
        Future<?> timer = core.timers().schedule(() -> thread.execute(end), millis, TimeUnit.MILLISECONDS);
        var _ = result.whenComplete((done, failure) -> timer.cancel(false));
    }

    private Map<PartitionId, List<Acknowledgement>> acknowledgements(
            ShareRequest request, Call call, Map<PartitionId, Fault> refused) {
        Map<PartitionId, List<Acknowledgement>> all = new HashMap<>();
        request.partitions().forEach((partition, batches) -> {
            try {
                if (!batches.isEmpty()) {
                    Topic topic = place(call, partition).topic();
                    List<Acknowledgement> some = ShareRequest.acknowledgements(batches);
                    checkRenewals(topic, request.group(), some);
                    all.put(partition, some);
                }
            } catch (FaultException e) {
                refused.put(partition, e.fault());
            }
        });
        return all;
    }

    private static void checkRenewals(Topic topic, String group, List<Acknowledgement> acknowledgements) {
        QueueEntry queue = ShareQueues.find(topic, group);
        if (queue != null
                && queue.share().refusesRenewals()
                && acknowledgements.stream().anyMatch(one -> one.kind() == Kind.EXTEND)) {
            // Kafka reports this as it does an expired lock.
            throw Faults.failed(
                    ErrorCode.LEASE_EXPIRED,
                    GroupName.resource(group),
                    "The group does not allow renewing locks. Set share.renew.acknowledge.enable to true.");
        }
    }

    private Map<UUID, ShareSession.Source> sources(String group, Call call, Map<PartitionId, Fault> unreadable) {
        Map<UUID, ShareSession.Source> sources = new HashMap<>();
        for (PartitionId partition : partitions.all()) {
            try {
                Topic topic = place(call, partition).topic();
                sources.computeIfAbsent(topic.id(), any -> source(topic, group, call))
                        .partitions()
                        .set(partition.number());
            } catch (FaultException e) {
                unreadable.put(partition, e.fault());
            }
        }
        return sources;
    }

    private Partitions.Place place(Call call, PartitionId partition) {
        Partitions.Place place =
                core.core().partitions().place(call.caller(), partition.topic(), "", partition.number());
        call.caller().requireTopic(Operation.READ, place.topic().name());
        return place;
    }

    private ShareSession.Source source(Topic topic, String group, Call call) {
        QueueEntry queue = ShareQueues.find(topic, group);
        if (queue == null || !queue.isActive()) {
            throw ShareQueues.notReady(topic.resource());
        }
        lockMillis = Math.toIntExact(queue.settings().leaseMillis());
        WorkerOptions options = WorkerOptions.DEFAULT.withClient(
                "kafka", call.link().client().id().toString(), call.clientId(), 0);
        return new ShareSession.Source(
                queue.id(),
                TimeUnit.MILLISECONDS.toNanos(lockMillis),
                queue.settings().maxFailures(),
                new BitSet(),
                worker -> core.core().queues().dispatch().join(topic, queue, UUID.randomUUID(), options, worker));
    }

    void close() {
        isClosed = true;
        session.close();
        account();
    }
}
