package io.millrace.broker.rpc.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.stub.ServerCallStreamObserver;
import io.millrace.broker.access.Access;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.admin.QueueCore;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.broker.queue.worker.WorkerListener;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.broker.quota.Tenant;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Gate;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.v1.Endpoint;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The stream of one worker. Messages from the worker arrive on the connection's thread; messages to it come from
 * the queues' thread. The worker's credit and its window limit deliveries. Unanswered settlements and unread replies are
 * limited too: at a limit no further requests are read. The lock guards the response observer.
 */
final class WorkStream extends DeliveryStream implements WorkerListener {
    private static final int MAX_SETTLEMENTS = 1_000;
    private static final int MAX_UNANSWERED = 32;
    private static final int MAX_OPEN_SETTLEMENTS = 2 * MAX_SETTLEMENTS;
    private static final int MAX_UNREAD_REPLY_BYTES = 64 << 10;

    private final QueueCore queues;
    private final QueueLeaders leaders;
    private final RandomGenerator random;

    /** Null before the Hello. */
    private volatile QueueDispatch.@Nullable Session session;

    private volatile @Nullable String queue;
    private volatile UUID id = new UUID(0, 0);
    private volatile boolean isBound;
    private volatile DeliveryWindow window = DeliveryWindow.UNLIMITED;
    private volatile Tenant tenant = Tenant.EXEMPT;

    /** Set for a worker that needs to know whether it was admitted. */
    private volatile @Nullable WorkResponse welcomeWhenJoined;

    @GuardedBy("lock")
    private int unanswered;

    /** The number of settlements in the unanswered requests. */
    @GuardedBy("lock")
    private int openSettlements;

    /** The size of the replies since the worker has last read everything. */
    @GuardedBy("lock")
    private long unreadBytes;

    /** Whether the next request is yet to be asked for. */
    @GuardedBy("lock")
    private boolean isPaused;

    WorkStream(
            QueueCore queues,
            QueueLeaders leaders,
            Errors errors,
            Gate gate,
            RandomGenerator random,
            ServerCallStreamObserver<WorkResponse> responses) {
        super(queues.loader().admission(), errors, gate, responses);
        this.queues = queues;
        this.leaders = leaders;
        this.random = random;
    }

    @Override
    public void onNext(WorkRequest request) {
        try {
            QueueDispatch.Session known = session;
            if (known == null) {
                join(request);
            } else {
                checkRights();
                say(known, request);
            }
            synchronized (lock) {
                isPaused = true;
            }
            readOn();
        } catch (FaultException e) {
            fail(e);
        }
    }

    private void checkRights() {
        caller.require(Operation.READ, Resource.queue(Objects.requireNonNull(queue)));
    }

    private void join(WorkRequest request) {
        if (!request.hasHello()) {
            throw Faults.invalid("", "The first message on a Work stream must be Hello.");
        }
        WorkRequest.Hello hello = request.getHello();
        if (!hello.getSessionId().isEmpty() && hello.getSessionId().size() != IdBytes.LENGTH) {
            throw Faults.invalid("", "The session ID must be 16 bytes long.");
        }
        id = hello.getSessionId().isEmpty()
                ? new UUID(random.nextLong(), random.nextLong())
                : IdBytes.id(hello.getSessionId());
        Named known = queues.admin().get(caller, hello.getQueue());
        queue = known.queue().name();
        isBound = hello.getBound();
        tenant = tenantOf(hello);
        window = hello.getReserves()
                ? new RelayedWindow(
                        newWindow(Lane.SOCKET),
                        newWindow(Lane.READ),
                        reserve -> send(
                                WorkResponse.newBuilder().setReserve(reserve).build()))
                : newWindow(Lane.SOCKET);
        if (hello.getListener() || hello.getExclusive()) {
            welcomeWhenJoined = welcome(known);
        } else {
            send(welcome(known));
        }
        QueueDispatch.Session joined = queues.dispatch()
                .join(
                        caller,
                        known.queue().name(),
                        id,
                        new WorkerOptions(
                                        hello.getPolling(),
                                        isBound,
                                        hello.getListener(),
                                        hello.getPriority(),
                                        hello.getExclusive())
                                .withClient(client(hello)),
                        this);
        session = joined;
        if (isEnded()) {
            joined.left();
        }
    }

    /** Deliveries are charged here, also if they are relayed. A broker relays those of AMQP clients under its own name. */
    private Tenant tenantOf(WorkRequest.Hello hello) {
        Tenant own = queues.loader().admission().tenant(caller);
        return caller.user().equals(Access.LOCAL_ADMINISTRATOR)
                        && !hello.getQuotaUser().isEmpty()
                ? own.withUser(hello.getQuotaUser())
                : own;
    }

    private WorkResponse welcome(Named known) {
        Map<Integer, Endpoint> others = leaders.others(known.topic());
        return WorkResponse.newBuilder()
                .setWelcome(WorkResponse.Welcome.newBuilder()
                        .setSessionId(IdBytes.of(id))
                        .setLeaseMillis(known.queue().settings().leaseMillis())
                        .setGraceMillis(QueueDispatch.GRACE.toMillis())
                        .setBound(isBound)
                        .setSupportsListeners(true)
                        .addAllOthers(others.values())
                        .addAllOtherIds(others.keySet()))
                .build();
    }

    private void say(QueueDispatch.Session worker, WorkRequest request) {
        switch (request.getMessageCase()) {
            case CREDIT -> {
                WorkRequest.Credit credit = request.getCredit();
                checkCredit(credit.getMessages(), credit.getBytes());
                worker.credit(credit.getMessages(), credit.getBytes());
            }
            case SETTLE -> settle(worker, request.getSettle());
            case PING -> {
                long number = request.getPing().getNumber();
                worker.pinged(number);
                reply(WorkResponse.newBuilder()
                        .setPong(WorkResponse.Pong.newBuilder().setNumber(number))
                        .build());
            }
            case PULL -> {
                WorkRequest.Pull pull = request.getPull();
                checkCredit(pull.getMessages(), pull.getBytes());
                worker.pull(pull.getMessages(), pull.getBytes());
            }
            case DRAIN -> {
                if (request.getDrain().getCancel()) {
                    worker.cancel();
                } else {
                    worker.drain();
                }
            }
            case RESERVED -> {
                if (window instanceof RelayedWindow relayed) {
                    relayed.reserved(request.getReserved().getId());
                }
            }
            case HELLO -> throw Faults.invalid("", "Hello can be sent only once per stream.");
            case MESSAGE_NOT_SET ->
                throw Faults.invalid(
                        "", "The message is empty, or uses a newer protocol version than this broker supports.");
        }
    }

    private void settle(QueueDispatch.Session worker, WorkRequest.Settle settle) {
        int count = settle.getSettlementsCount();
        if (count < 1 || count > MAX_SETTLEMENTS) {
            throw Faults.invalid(
                    "",
                    "A request must contain between 1 and " + MAX_SETTLEMENTS + " settlements, but this one has "
                            + count + ".");
        }
        List<Settling> wanted =
                settle.getSettlementsList().stream().map(QueueWire::settling).toList();
        WorkRequest.Credit credit = settle.getCredit();
        checkCredit(credit.getMessages(), credit.getBytes());
        count(1, count);
        Consumer<List<Settled>> answer = results -> {
            WorkResponse.Settled.Builder settled =
                    WorkResponse.Settled.newBuilder().setId(settle.getId());
            results.forEach(result -> settled.addResults(QueueWire.result(result, errors)));
            reply(WorkResponse.newBuilder().setSettled(settled).build());
            count(-1, -count);
            readOn();
        };
        worker.settle(wanted, credit.getMessages(), credit.getBytes(), answer);
    }

    private static void checkCredit(int messages, long bytes) {
        if (messages < 0 || bytes < 0) {
            throw Faults.invalid(
                    "", "The flow control credit must not be negative. To withdraw credit, send a Drain message.");
        }
    }

    /** Changes the number of unanswered requests, and of their settlements. */
    private void count(int requests, int settlements) {
        synchronized (lock) {
            unanswered += requests;
            openSettlements += settlements;
        }
    }

    private void reply(WorkResponse response) {
        synchronized (lock) {
            send(response);
            unreadBytes += response.getSerializedSize() + REPLY_OVERHEAD_BYTES;
        }
    }

    /** The estimated memory of a queued message, beside its content. */
    private static final int REPLY_OVERHEAD_BYTES = 100;

    /** Asks for the next request, if that is due and no limit is reached. */
    private void readOn() {
        synchronized (lock) {
            if (isReading()) {
                unreadBytes = 0;
            }
            if (isPaused
                    && unanswered < MAX_UNANSWERED
                    && openSettlements < MAX_OPEN_SETTLEMENTS
                    && unreadBytes < MAX_UNREAD_REPLY_BYTES) {
                isPaused = false;
                requestOne();
            }
        }
    }

    @Override
    protected void taken() {
        super.taken();
        readOn();
    }

    // ---- messages to the worker

    @Override
    public DeliveryWindow window() {
        return window;
    }

    @Override
    public Tenant tenant() {
        return tenant;
    }

    @Override
    public void deliver(long asOfPing, List<Delivery> deliveries) {
        try {
            send(asOfPing, deliveries);
        } finally {
            sent(deliveries.stream().map(Delivery::memory).toList());
        }
    }

    private void send(long asOfPing, List<Delivery> deliveries) {
        try {
            checkRights();
        } catch (FaultException e) {
            fail(e); // others get the messages after the worker's grace period
            return;
        }
        WorkResponse.Deliveries.Builder message =
                WorkResponse.Deliveries.newBuilder().setAsOfPing(asOfPing);
        long bytes = 0;
        for (Delivery delivery : deliveries) {
            message.addMessages(QueueWire.message(delivery));
            bytes += message.getMessages(message.getMessagesCount() - 1).getSerializedSize();
            if (bytes > MESSAGE_BYTES) {
                send(WorkResponse.newBuilder().setDeliveries(message).build());
                message.clearMessages();
                bytes = 0;
            }
        }
        if (message.getMessagesCount() > 0) {
            send(WorkResponse.newBuilder().setDeliveries(message).build());
        }
    }

    /** Approximate maximum size of a message, so that clients need no larger limit than for one record. */
    private static final long MESSAGE_BYTES = 512 << 10;

    @Override
    public void renewed(long asOfPing, List<Settling> extended) {
        WorkResponse.Renewed.Builder renewed = WorkResponse.Renewed.newBuilder()
                .setAsOfPing(asOfPing)
                .setPartition(extended.get(0).partition());
        extended.forEach(one -> renewed.addLeases(
                WorkResponse.RenewedLease.newBuilder().setOffset(one.offset()).setAttempt(one.attempt())));
        reply(WorkResponse.newBuilder().setRenewed(renewed).build());
    }

    @Override
    public void joined() {
        WorkResponse welcome = welcomeWhenJoined;
        if (welcome != null) {
            send(welcome);
        }
    }

    @Override
    public void pulled(long ready) {
        reply(WorkResponse.newBuilder()
                .setPulled(WorkResponse.Pulled.newBuilder().setReady(ready))
                .build());
    }

    @Override
    public void available() {
        reply(WorkResponse.newBuilder()
                .setAvailable(WorkResponse.Available.getDefaultInstance())
                .build());
    }

    @Override
    public void drained() {
        reply(WorkResponse.newBuilder()
                .setDrained(WorkResponse.Drained.getDefaultInstance())
                .build());
    }

    @Override
    public void moved() {
        String name = queue;
        if (name != null) {
            try {
                send(welcome(queues.admin().get(caller, name)));
            } catch (FaultException e) {
                end(e.fault());
            }
        }
    }

    @Override
    public void end(Fault why) {
        finish(() -> responses.onError(errors.exception(why)));
    }

    // ---- end

    @Override
    protected void stop() {
        fail(gate.stoppingFault().asException());
    }

    @Override
    protected void release() {
        QueueDispatch.Session known = session;
        if (known != null) {
            known.left();
        }
    }
}
