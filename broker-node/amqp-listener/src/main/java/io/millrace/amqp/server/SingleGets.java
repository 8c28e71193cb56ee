package io.millrace.amqp.server;

import io.millrace.amqp.consume.LeasedMessage;
import io.millrace.amqp.consume.QueueWorker;
import io.millrace.amqp.consume.QueueWorker.Arrived;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Message;
import io.millrace.amqp.queue.Replies;
import io.millrace.amqp.state.Outstanding;
import io.millrace.amqp.topology.AmqpQueues;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.AmqpFrameWriter;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.amqp.wire.ServerMethod;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.QueueReason;
import io.millrace.broker.queue.worker.Reservation;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Gets single messages. A session asks for one message; when the queue says that it has none to deliver, the request is
 * taken back, and the reply is "empty". The session stays for the next get, since clients poll.
 */
final class SingleGets implements QueueWorker.Client {
    private static final int PAUSE_MILLIS = 5;

    /** A client that asks an empty queue again within this time gets its reply after this time, or with a message. */
    private static final long SPIN_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

    private final AmqpConnection connection;
    private final int channel;
    private final Outstanding outstanding;
    private final HeldMessages messages;
    private final DeliveryWindow window;
    private final Map<String, AmqpConsumer> readers = new HashMap<>();

    /** When each queue was last reported as empty. */
    private final Map<QueueWorker, Long> emptyNanos = new HashMap<>();

    /** The queues of the gets since the last {@link #endIdle}. */
    private final Set<String> polled = new HashSet<>();

    private @Nullable Current current;
    private boolean isEnded;

    /** The get that waits for its reply. */
    private static final class Current {
        private final AmqpConsumer reader;
        private final boolean isAcked;
        private final int method;
        private final long emptyAfterNanos;

        Current(AmqpConsumer reader, boolean isAcked, int method, long emptyAfterNanos) {
            this.reader = reader;
            this.isAcked = isAcked;
            this.method = method;
            this.emptyAfterNanos = emptyAfterNanos;
        }
    }

    SingleGets(AmqpConnection connection, int channel, Outstanding outstanding, HeldMessages messages) {
        this.connection = connection;
        this.channel = channel;
        this.outstanding = outstanding;
        this.messages = messages;
        this.window = connection.windows().all(); // never paused: the client's acks are not read during a get
    }

    @Override
    public DeliveryWindow window() {
        return window;
    }

    void get(ClientMethod.Get get, int method, String name) {
        if (isEnded) {
            return; // the connection has closed while the get waited for earlier settlements
        }
        AmqpQueue queue = connection.services().queues().get(connection.caller().qualify(name), connection.id());
        if (!get.noAck() && !connection.quotas().unacked().hasRoom()) {
            throw AmqpException.preconditionFailed(
                    "not enough memory for more unacked messages on this connection; acknowledge messages first");
        }
        AmqpConsumer reader = readers.computeIfAbsent(name, any -> {
            connection.quotas().checkSession();
            AmqpConsumer begun = new AmqpConsumer(
                    "",
                    connection.services().queues().read(queue, connection.loop(), this),
                    true,
                    0,
                    0,
                    connection.quotas().unacked());
            messages.begin(begun);
            return begun;
        });
        polled.add(name);
        long now = connection.services().nanos().getAsLong();
        Long empty = emptyNanos.get(reader.worker());
        boolean isSpinning = empty != null && now - empty < SPIN_NANOS;
        Current wanted = new Current(reader, !get.noAck(), method, isSpinning ? now + SPIN_NANOS : now);
        current = wanted;
        connection.hold();
        reader.worker().credit(1, 1);
        look(wanted);
    }

    private void look(Current wanted) {
        var unused = connection
                .services()
                .queues()
                .reason(wanted.reader.worker().queue())
                .whenComplete((reason, failure) -> connection.loop().execute(() -> {
                    if (current != wanted) {
                        return;
                    }
                    if (failure != null) {
                        fail(wanted, failure);
                    } else if (isEmpty(reason)
                            && connection.services().nanos().getAsLong() - wanted.emptyAfterNanos >= 0) {
                        wanted.reader.worker().drain();
                    } else {
                        lookLater(wanted);
                    }
                }));
    }

    private void lookLater(Current wanted) {
        var unused = connection.loop().schedule(() -> look(wanted), PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static boolean isEmpty(QueueReason reason) {
        return switch (reason) {
            case ALL_DONE, ALL_LEASED, NOT_DUE, KEYS_PARKED, QUEUE_PAUSED -> true;
            default -> false;
        };
    }

    private void fail(Current wanted, Throwable failure) {
        current = null;
        String queue = wanted.reader.worker().queue().name();
        connection.attempt(channel, wanted.method, () -> {
            throw Replies.of(failure, connection.caller().qualify(queue));
        });
        connection.release();
    }

    @Override
    public void drained(QueueWorker worker) {
        Current wanted = current;
        if (wanted != null && wanted.reader.worker() == worker) {
            current = null;
            emptyNanos.put(worker, connection.services().nanos().getAsLong());
            connection.send(channel, ServerMethod.getEmpty());
            connection.release();
        }
    }

    @Override
    public void delivered(QueueWorker worker, List<Arrived> arrived) {
        Current wanted = current;
        if (wanted == null || wanted.reader.worker() != worker) {
            messages.release(Arrived.unsent(arrived));
            return;
        }
        current = null;
        Arrived one = arrived.get(0);
        worker.credit(0, one.held().bytes());
        connection.await(
                channel,
                wanted.method,
                worker.queue().name(),
                connection
                        .services()
                        .queues()
                        .figures(worker.queue().qualifiedName(), connection.id())
                        .thenApply(AmqpQueues.Figures::messages)
                        .exceptionally(failure -> 0L), // the count is a hint, and the message is leased already
                left -> send(wanted, one, left));
        connection.release();
    }

    private void send(Current wanted, Arrived one, long left) {
        if (isEnded) {
            messages.release(Arrived.unsent(List.of(one)));
            return;
        }
        LeasedMessage held = one.held();
        Reservation memory = one.memory();
        long tag = messages.add(wanted.reader, held, wanted.isAcked);
        Message message = one.message();
        AmqpFrameWriter frames = AmqpFrameWriter.content(
                channel,
                ServerMethod.getOk(tag, one.isRedelivered(), message.exchange(), message.routingKey(), left),
                message.properties(),
                message.body(),
                connection.handshake().frame());
        connection.outbox().deliver(frames, isWritten -> {
            memory.close();
            if (!wanted.isAcked) {
                messages.written(wanted.reader, held, isWritten);
            }
        });
    }

    @Override
    public void ended(QueueWorker worker) {
        AmqpConsumer reader = readers.get(worker.queue().name());
        if (reader != null && reader.worker() == worker) {
            readers.remove(worker.queue().name());
            messages.cancel(reader);
        }
        emptyNanos.remove(worker);
        Current wanted = current;
        if (wanted != null && wanted.reader.worker() == worker) {
            fail(wanted, Replies.noQueue(worker.queue().qualifiedName()));
        }
    }

    @Override
    public void settled(int count) {
        outstanding.done(count);
    }

    @Override
    public void acksSecured(QueueWorker worker, int count) {}

    @Override
    public void ackedLate() {
        connection.lateAcks().increment();
    }

    /** Ends the sessions without a get since the last call, so that their queues count as unused. */
    void endIdle() {
        if (!connection.isReading()) {
            return; // a get may be in progress
        }
        Map.copyOf(readers).forEach((name, reader) -> {
            if (!polled.contains(name)) {
                ended(reader.worker());
            }
        });
        polled.clear();
    }

    void end() {
        isEnded = true;
        current = null;
    }
}
