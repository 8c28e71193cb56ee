package io.millrace.amqp.consume;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Message;
import io.millrace.amqp.queue.QueueLeader;
import io.millrace.amqp.queue.Replies;
import io.millrace.amqp.state.Outstanding;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.WorkerOptions;
import io.millrace.replication.state.queue.QueueChange.Kind;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * A consumer's session with a queue. It extends the leases of the messages that the client has, and repeats a
 * settlement until it is stored, since AMQP clients do neither. It lasts until it is cancelled and its last message is
 * settled. Used on the connection's event loop, where its futures complete.
 */
public final class QueueWorker implements ChannelCredit.Source {
    /** A stream that does not answer a drain within this time is replaced, which voids its credit too. */
    private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(5);

    private final AmqpQueue queue;
    private final QueueLeader queueLeader;
    private final WorkerOptions options;
    private final WorkerHost host;
    private final Client client;
    private final WorkerSessionProxy session;
    private final SettlementSender settlements;
    private final LeaseKeeper leases;
    private final CompletableFuture<Boolean> left = new CompletableFuture<>();
    private CompletableFuture<Boolean> drained = CompletableFuture.completedFuture(true);
    private long drainNanos;
    private boolean isCancelled;

    /** Whether the cancel waits for the answer to a drain. The leader may answer two such calls only once. */
    private boolean isCancelDue;

    /** Null while nothing needs to be timed. */
    private @Nullable Future<?> timer;

    /** Receives what the queue sends. */
    interface Client {
        /** The leader has admitted a new stream, which has no credit yet. */
        void connected();

        /** The stream has ended, and with it any credit, pull or drain. */
        void disconnected();

        /** Takes messages, each of which has to be settled or released. */
        void delivered(List<DeliveredMessage> messages);

        /**
         * A pull or a drain has ended, after its last delivery.
         *
         * @param ready the number of messages that wait in the queue; -1: unknown
         */
        void voided(long ready);

        /** The queue has a message for the next pull. */
        void available();

        /** The queue is gone, or the client may not consume from it. The worker has to be cancelled. */
        void ended(AmqpException why);
    }

    QueueWorker(AmqpQueue queue, WorkerOptions options, WorkerHost host, Client client) {
        this.queue = queue;
        this.options = options;
        this.host = host;
        this.client = client;
        this.queueLeader = host.leader(queue);
        this.session =
                new WorkerSessionProxy(queueLeader, host.loop(), host.window(options.isPolling()), new Receiver());
        this.settlements = new SettlementSender(session, host);
        this.leases = new LeaseKeeper(queue, session, host);
    }

    /** Joins the queue. The client is called in later tasks. */
    void start() {
        session.start();
    }

    /** Returns the queue with its current rules. */
    public AmqpQueue queue() {
        return queueLeader.current(queue);
    }

    // ---- credit

    @Override
    public void credit(Credit more) {
        session.call(leader -> leader.credit(more.messages(), more.bytes()));
    }

    @Override
    public void pull(Credit most) {
        session.call(leader -> leader.pull(most.messages(), most.bytes()));
    }

    @Override
    public void drain() {
        awaitDrained();
        session.call(QueueDispatch.Session::drain);
    }

    /** Takes back all credit for good. The worker is no consumer of the queue any more. */
    void cancel() {
        if (isCancelled) {
            return;
        }
        isCancelled = true;
        isCancelDue = !drained.isDone();
        if (!isCancelDue) {
            awaitDrained();
            session.call(QueueDispatch.Session::cancel);
        }
        leaveIfDone();
    }

    /** Ends the consumer on the broker's initiative. */
    void end(AmqpException why) {
        client.ended(why);
    }

    private void awaitDrained() {
        if (session.isOpen()) {
            drained = new CompletableFuture<>();
            drainNanos = host.nanos();
            scheduleStep();
        }
    }

    /** Completes when the last drain or cancel has taken effect. */
    CompletableFuture<?> drained() {
        return drained;
    }

    /** Completes when the session has ended. */
    CompletableFuture<?> left() {
        return left;
    }

    private void leaveIfDone() {
        if (isCancelled && drained.isDone() && leases.isEmpty() && settlements.isEmpty()) {
            if (timer != null) {
                timer.cancel(false);
            }
            session.leave();
            left.complete(true);
        }
    }

    // ---- messages

    /** Whether a message is yet to be settled. */
    boolean holds(LeasedMessage message) {
        return leases.contains(message);
    }

    /** Without a dead-letter target, a rejected message is dropped. */
    Kind rejectKind() {
        return queue().hasDeadLetters() ? Kind.REJECT : Kind.ACK;
    }

    /** Settles messages as {@link SettlementSender#send} does. */
    void settle(Kind kind, List<LeasedMessage> messages, boolean isAwaited, Credit credit, IntConsumer done) {
        messages.forEach(leases::remove);
        IntConsumer stored = kind == Kind.REJECT || kind == Kind.RETRY
                ? rejecting(messages.size()).andThen(done)
                : done;
        settlements.send(kind, messages, isAwaited, credit, count -> {
            stored.accept(count);
            leaveIfDone();
        });
        scheduleStep();
    }

    /** Reports rejects to the host, and returns what counts them as stored. */
    private IntConsumer rejecting(int count) {
        Outstanding unstored = new Outstanding();
        unstored.add(count);
        host.rejecting(queue, unstored.none());
        return unstored::done;
    }

    /** Returns messages that are not sent to the client. This never counts as a failed delivery. */
    void release(List<DeliveredMessage> unsent) {
        unsent.forEach(one -> one.memory().close());
        settle(Kind.RELEASE, unsent.stream().map(DeliveredMessage::held).toList(), true, Credit.NONE, count -> {});
    }

    private List<DeliveredMessage> arrived(List<Delivery> deliveries) {
        long now = host.nanos();
        return deliveries.stream().map(delivery -> arrived(delivery, now)).toList();
    }

    private DeliveredMessage arrived(Delivery delivery, long nowNanos) {
        Message message = Message.of(delivery.record(), queue.name());
        return new DeliveredMessage(
                new LeasedMessage(
                        this,
                        delivery.partition(),
                        delivery.record().offset(),
                        delivery.attempt(),
                        Delivery.sizeOf(delivery.record()),
                        nowNanos),
                queue.policy().isQuorum() && delivery.failures() > 0 ? message.returned(delivery.failures()) : message,
                delivery.memory());
    }

    // ---- timeouts

    private void scheduleStep() {
        boolean isIdle = leases.isEmpty() && settlements.isEmpty() && drained.isDone();
        if (timer == null && !isIdle && !session.isOver()) {
            timer = host.loop().schedule(this::step, leases.stepNanos(), TimeUnit.NANOSECONDS);
        }
    }

    private void step() {
        timer = null;
        leases.step();
        settlements.expire();
        if (!drained.isDone() && host.nanos() - drainNanos >= DRAIN_TIMEOUT.toNanos()) {
            session.restart();
        }
        scheduleStep();
    }

    private final class Receiver implements WorkerSessionProxy.Receiver {
        @Override
        public WorkerOptions options() {
            return isCancelled ? WorkerOptions.POLLING_LISTENER.withClient(options.client()) : options;
        }

        /** Claims the session's leases. The leader runs these calls before any credit that follows them. */
        @Override
        public void opened() {
            settlements.repeat();
            leases.extend();
        }

        @Override
        public void joined() {
            client.connected();
        }

        @Override
        public void closed() {
            isCancelDue = false;
            creditEnded(client::disconnected);
        }

        @Override
        public void delivered(List<Delivery> deliveries) {
            List<DeliveredMessage> all = arrived(deliveries);
            all.forEach(one -> leases.add(one.held()));
            scheduleStep();
            client.delivered(all);
        }

        @Override
        public void deliveredLate(List<Delivery> deliveries) {
            release(arrived(deliveries));
        }

        @Override
        public void pulled(long ready) {
            if (drained.isDone()) { // otherwise the drain would void the next credit
                client.voided(ready);
            }
        }

        @Override
        public void available() {
            client.available();
        }

        @Override
        public void drained() {
            if (isCancelDue) {
                isCancelDue = false;
                session.call(QueueDispatch.Session::cancel);
            } else {
                creditEnded(() -> client.voided(-1));
                if (isCancelled && !leases.isEmpty() && queue.policy().hasSingleActiveConsumer()) {
                    leases.extend(); // This shows the leader that these messages are not about to return.
                }
            }
        }

        private void creditEnded(Runnable notification) {
            drained.complete(true);
            notification.run();
            leaveIfDone();
        }

        @Override
        public void refused() {
            end(Replies.inExclusiveUse(queue.qualifiedName()));
        }

        @Override
        public void ended() {
            settlements.expire();
            end(Replies.noQueue(queue.qualifiedName()));
        }
    }
}
