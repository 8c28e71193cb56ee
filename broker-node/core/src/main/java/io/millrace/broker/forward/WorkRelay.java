package io.millrace.broker.forward;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import io.grpc.ClientCall;
import io.grpc.Status;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.RelayMemory;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.record.LogRecord;
import io.millrace.record.RecordHeader;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.v1.MessageSettlement;
import io.millrace.v1.QueueMessage;
import io.millrace.v1.SettleAs;
import io.millrace.v1.SettleResult;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A worker's session at another broker, which leads the queue. The listener is called on network threads. Its end means
 * that the stream has broken, too: the worker may then join again. Thread safe.
 */
final class WorkRelay implements QueueDispatch.Session {
    private final int broker;
    private final Outcomes outcomes;
    private final WorkerListener listener;
    private final RelayMemory memory;
    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final Map<Long, Waiter> unanswered = new HashMap<>();

    @GuardedBy("lock")
    private @Nullable StreamObserver<WorkRequest> requests;

    @GuardedBy("lock")
    private long lastId;

    private record Waiter(int settlements, Consumer<List<Settled>> answer) {
        void fail(Fault why) {
            answer.accept(Collections.nCopies(settlements, Settled.failed(why)));
        }
    }

    private WorkRelay(int broker, Outcomes outcomes, WorkerListener listener) {
        this.broker = broker;
        this.outcomes = outcomes;
        this.listener = listener;
        this.memory = new RelayMemory(listener.window(), this::reserved);
    }

    /** @param id the same on each stream of the worker */
    static WorkRelay begin(
            int broker,
            ClientCall<WorkRequest, WorkResponse> call,
            Outcomes outcomes,
            String queue,
            UUID id,
            WorkerOptions options,
            WorkerListener listener) {
        WorkRelay relay = new WorkRelay(broker, outcomes, listener);
        StreamObserver<WorkRequest> requests = ClientCalls.asyncBidiStreamingCall(call, relay.new Answers());
        relay.open(requests);
        relay.send(WorkRequest.newBuilder()
                .setHello(WorkRequest.Hello.newBuilder()
                        .setQueue(queue)
                        .setSessionId(IdBytes.of(id))
                        .setReserves(true)
                        .setQuotaUser(listener.tenant().user().name())
                        .setPolling(options.isPolling())
                        .setListener(options.isListener())
                        .setRelayedFor(options.client())
                        .setPriority(options.priority())
                        .setExclusive(options.isExclusive())));
        return relay;
    }

    private void open(StreamObserver<WorkRequest> stream) {
        lock.lock();
        try {
            requests = stream;
        } finally {
            lock.unlock();
        }
    }

    /** Sends a request. Returns whether the stream is open. */
    private boolean send(WorkRequest.Builder request) {
        lock.lock();
        try {
            if (requests != null) {
                requests.onNext(request.build());
            }
            return requests != null;
        } catch (IllegalStateException e) {
            requests = null; // the call has just ended, and reports that
            return false;
        } finally {
            lock.unlock();
        }
    }

    private void reserved(long id) {
        var _ = send(WorkRequest.newBuilder()
                .setReserved(WorkRequest.Reserved.newBuilder().setId(id)));
    }

    @Override
    public void credit(int messages, long bytes) {
        var _ = send(WorkRequest.newBuilder()
                .setCredit(WorkRequest.Credit.newBuilder().setMessages(messages).setBytes(bytes)));
    }

    @Override
    public void pinged(long number) {
        var _ = send(
                WorkRequest.newBuilder().setPing(WorkRequest.Ping.newBuilder().setNumber(number)));
    }

    @Override
    public void drain() {
        var _ = send(WorkRequest.newBuilder().setDrain(WorkRequest.Drain.getDefaultInstance()));
    }

    @Override
    public void cancel() {
        var _ = send(
                WorkRequest.newBuilder().setDrain(WorkRequest.Drain.newBuilder().setCancel(true)));
    }

    @Override
    public void pull(int messages, long bytes) {
        var _ = send(WorkRequest.newBuilder()
                .setPull(WorkRequest.Pull.newBuilder().setMessages(messages).setBytes(bytes)));
    }

    @Override
    public void settle(List<Settling> wanted, int messages, long bytes, Consumer<List<Settled>> answer) {
        Waiter waiter = new Waiter(wanted.size(), answer);
        long id;
        lock.lock();
        try {
            id = ++lastId;
            unanswered.put(id, waiter);
        } finally {
            lock.unlock();
        }
        WorkRequest.Settle.Builder settle = WorkRequest.Settle.newBuilder().setId(id);
        if (messages > 0 || bytes > 0) {
            settle.setCredit(
                    WorkRequest.Credit.newBuilder().setMessages(messages).setBytes(bytes));
        }
        wanted.forEach(one -> settle.addSettlements(settlement(one)));
        if (!send(WorkRequest.newBuilder().setSettle(settle)) && taken(id) != null) {
            waiter.fail(outcomes.broken(broker, Status.UNAVAILABLE.asException()));
        }
    }

    private @Nullable Waiter taken(long id) {
        lock.lock();
        try {
            return unanswered.remove(id);
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void left() {
        StreamObserver<WorkRequest> open;
        lock.lock();
        try {
            open = requests;
            requests = null;
        } finally {
            lock.unlock();
        }
        if (open != null) {
            open.onCompleted();
        }
    }

    private final class Answers implements StreamObserver<WorkResponse> {
        private boolean isWelcome;

        @Override
        public void onNext(WorkResponse response) {
            switch (response.getMessageCase()) {
                case WELCOME -> {
                    if (isWelcome) {
                        listener.moved();
                    } else {
                        listener.joined();
                    }
                    isWelcome = true;
                }
                case DELIVERIES ->
                    listener.deliver(
                            response.getDeliveries().getAsOfPing(),
                            response.getDeliveries().getMessagesList().stream()
                                    .map(WorkRelay.this::delivery)
                                    .toList());
                case SETTLED -> {
                    Waiter waiter = taken(response.getSettled().getId());
                    if (waiter != null) {
                        waiter.answer()
                                .accept(response.getSettled().getResultsList().stream()
                                        .map(WorkRelay::settled)
                                        .toList());
                    }
                }
                case RESERVE ->
                    memory.request(
                            response.getReserve().getId(), response.getReserve().getBytes());
                case DRAINED -> listener.drained();
                case PULLED -> listener.pulled(response.getPulled().getReady());
                case AVAILABLE -> listener.available();
                case PONG, RENEWED, MESSAGE_NOT_SET -> {}
            }
        }

        @Override
        public void onError(Throwable failure) {
            ended(outcomes.broken(broker, failure));
        }

        @Override
        public void onCompleted() {
            ended(outcomes.broken(broker, Status.UNAVAILABLE.asException()));
        }
    }

    private void ended(Fault why) {
        List<Waiter> left;
        lock.lock();
        try {
            requests = null;
            left = List.copyOf(unanswered.values());
            unanswered.clear();
        } finally {
            lock.unlock();
        }
        memory.close();
        left.forEach(waiter -> waiter.fail(why));
        listener.end(why);
    }

    // ---- messages

    private static MessageSettlement settlement(Settling one) {
        MessageSettlement.Builder wire = MessageSettlement.newBuilder()
                .setSettleAs(settleAs(one.kind()))
                .setPartition(one.partition())
                .setOffset(one.offset())
                .setAttempt(one.attempt())
                .setReason(one.reason());
        if (one.delayMillis() >= 0) {
            wire.setDelayMillis(one.delayMillis());
        }
        if (one.isRun()) {
            wire.setToOffset(one.to());
        }
        return wire.build();
    }

    private static SettleAs settleAs(Kind kind) {
        return switch (kind) {
            case ACK -> SettleAs.ACK;
            case RELEASE, LOSE -> SettleAs.RELEASE;
            case RETRY, EXPIRE -> SettleAs.RETRY;
            case REJECT -> SettleAs.REJECT;
            case EXTEND -> SettleAs.EXTEND;
        };
    }

    private static Settled settled(SettleResult result) {
        return new Settled(result.hasError() ? FaultCodec.decode(result.getError()) : null, result.getAlready(), null);
    }

    private Delivery delivery(QueueMessage message) {
        List<RecordHeader> headers = new ArrayList<>(message.getHeadersCount());
        for (io.millrace.v1.RecordHeader header : message.getHeadersList()) {
            headers.add(new RecordHeader(header.getKey(), bytes(header.hasValue(), header.getValue())));
        }
        LogRecord record = new LogRecord(
                message.getOffset(),
                message.getTimestampMillis(),
                message.hasKey() ? message.getKey().toByteArray() : null,
                message.hasValue() ? message.getValue().toByteArray() : null,
                headers);
        return new Delivery(
                message.getPartition(),
                record,
                message.getAttempt(),
                message.getFailures(),
                message.getLastReason(),
                memory.arrived(Delivery.memoryOf(record)));
    }

    private static byte @Nullable [] bytes(boolean isPresent, ByteString value) {
        return isPresent ? value.toByteArray() : null;
    }
}
