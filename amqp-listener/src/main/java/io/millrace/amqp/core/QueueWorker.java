package io.millrace.amqp.core;

import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.broker.queue.worker.Settling;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;

/**
 * A consumer's session with a queue. It extends the leases of the messages that the client has, and repeats a
 * settlement until it is stored, since AMQP clients do neither. Used on the connection's event loop.
 */
public final class QueueWorker {
    private static final int MOST_SETTLEMENTS = 1_000;
    private static final int MOST_TRIES = 600;
    private static final int PAUSE_MILLIS = 100;

    private final AmqpQueue queue;
    private final EventLoop loop;
    private final Client client;
    private final LedSession session;
    private final Runnable onLeft;

    /** The number of requests to settle messages that have no answer yet, or are to be repeated. */
    private int unanswered;

    /** Acks that wait for the answers to earlier requests. Clients ack one by one, and one request carries all. */
    private final List<Held> acked = new ArrayList<>();

    private boolean isLeaving;

    /** Receives what the queue sends, on the connection's event loop. */
    public interface Client {
        void delivered(QueueWorker worker, List<Arrived> messages);

        /** No further message comes until there is new credit. */
        void drained(QueueWorker worker);

        /** The queue is gone. */
        void ended(QueueWorker worker);

        /** A number of settlements were answered. */
        void settled(int count);
    }

    /** A message that was delivered. */
    public record Arrived(Held held, Message message) {
        public boolean isRedelivered() {
            return held.attempt() > 1;
        }
    }

    /**
     * @param onLeft called when the session has ended
     * @throws io.millrace.error.FaultException UNKNOWN_QUEUE, QUEUE_NOT_READY
     */
    QueueWorker(AmqpQueue queue, LedSession.Way way, EventLoop loop, Client client, Runnable onLeft) {
        this.onLeft = onLeft;
        this.queue = queue;
        this.loop = loop;
        this.client = client;
        this.session = new LedSession(way, loop, new Receiver());
    }

    public AmqpQueue queue() {
        return queue;
    }

    private final class Receiver implements LedSession.Receiver {
        @Override
        public void delivered(List<Delivery> deliveries) {
            client.delivered(
                    QueueWorker.this, deliveries.stream().map(this::arrived).toList());
        }

        private Arrived arrived(Delivery delivery) {
            Message message = Message.of(delivery.record(), queue.name());
            return new Arrived(
                    new Held(
                            QueueWorker.this,
                            delivery.partition(),
                            delivery.record().offset(),
                            delivery.attempt(),
                            Delivery.sizeOf(delivery.record())),
                    queue.declared().isQuorum() && delivery.failures() > 0
                            ? message.returned(delivery.failures())
                            : message);
        }

        @Override
        public void drained() {
            client.drained(QueueWorker.this);
        }

        @Override
        public void ended() {
            client.ended(QueueWorker.this);
        }
    }

    public void credit(int messages, long bytes) {
        session.credit(messages, bytes);
    }

    public void drain() {
        session.drain();
    }

    /** Ends the session once all settlements are answered. Messages that the client has must be given back before. */
    public void leave() {
        sendAcks();
        isLeaving = true;
        session.drain(); // else the queue would deliver what the client gives back to the same worker
        leaveIfDone();
    }

    private void leaveIfDone() {
        if (isLeaving && unanswered == 0) {
            isLeaving = false;
            session.left();
            onLeft.run();
        }
    }

    public void ack(Collection<Held> messages) {
        acked.addAll(messages);
        if (unanswered == 0) {
            sendAcks();
        }
    }

    private void sendAcks() {
        if (acked.isEmpty()) {
            return;
        }
        List<Held> all = List.copyOf(acked);
        acked.clear();
        settle(runs(all), count -> {});
    }

    /** Ends the delivery of messages that the client rejects, and that have a dead-letter exchange. */
    public void reject(Collection<Held> messages) {
        sendAcks(); // in the order of the client's methods
        settle(each(messages, Kind.REJECT), count -> {});
    }

    /**
     * Gives messages back to the queue, at their old places. One log entry has them all: otherwise a later message could
     * overtake an earlier one.
     *
     * @param messages of the client
     * @param unsent messages that the client has not got: for them this is never a failed delivery
     * @param returned called with the number of messages that are back
     */
    public void giveBack(Collection<Held> messages, Collection<Held> unsent, IntConsumer returned) {
        sendAcks(); // in the order of the client's methods
        List<Settling> all = new ArrayList<>(each(unsent, Kind.RELEASE));
        all.addAll(each(messages, queue.countsReturns() ? Kind.RETRY : Kind.RELEASE));
        settle(all, returned);
    }

    /** Extends the leases of messages that the client has. */
    public void extend(Collection<Held> messages) {
        List<Settling> wanted = each(messages, Kind.EXTEND);
        for (int from = 0; from < wanted.size(); from += MOST_SETTLEMENTS) {
            session.settle(wanted.subList(from, Math.min(wanted.size(), from + MOST_SETTLEMENTS)), results -> {});
        }
    }

    private static List<Settling> each(Collection<Held> messages, Kind kind) {
        return messages.stream()
                .map(one -> Settling.of(kind, one.partition(), one.offset(), one.attempt(), 0))
                .toList();
    }

    /** Joins acks of adjacent messages. Only first deliveries can be acked as a range. */
    private static List<Settling> runs(Collection<Held> messages) {
        List<Held> sorted = new ArrayList<>(messages);
        sorted.sort(Comparator.comparingInt(Held::partition).thenComparingLong(Held::offset));
        List<Settling> runs = new ArrayList<>();
        for (Held one : sorted) {
            Settling last = runs.isEmpty() ? null : runs.get(runs.size() - 1);
            boolean isNext = last != null
                    && last.partition() == one.partition()
                    && last.to() == one.offset()
                    && last.attempt() == 1
                    && one.attempt() == 1
                    && last.to() - last.offset() < Settling.MOST;
            if (last != null && isNext) {
                runs.set(runs.size() - 1, ack(last, last.offset(), last.to() + 1));
            } else {
                runs.add(Settling.of(Kind.ACK, one.partition(), one.offset(), one.attempt(), 0));
            }
        }
        return runs;
    }

    private static Settling ack(Settling like, long from, long to) {
        return new Settling(Kind.ACK, like.partition(), from, to, like.attempt(), 0, "");
    }

    private void settle(List<Settling> wanted, IntConsumer done) {
        for (int from = 0; from < wanted.size(); from += MOST_SETTLEMENTS) {
            settle(wanted.subList(from, Math.min(wanted.size(), from + MOST_SETTLEMENTS)), done, 1);
        }
    }

    private void settle(List<Settling> wanted, IntConsumer done, int tries) {
        unanswered++;
        session.settle(wanted, results -> loop.execute(() -> answered(wanted, results, done, tries)));
    }

    private void answered(List<Settling> wanted, List<Settled> results, IntConsumer done, int tries) {
        List<Settling> again = new ArrayList<>();
        List<Settling> split = new ArrayList<>();
        int count = 0;
        for (int i = 0; i < wanted.size(); i++) {
            Settling one = wanted.get(i);
            Fault fault = results.get(i).fault();
            if (fault != null && fault.code().retry() != ErrorCode.Retry.NEVER && tries < MOST_TRIES) {
                again.add(one);
            } else if (fault != null && one.isRun()) {
                // One lease of the range has ended: the others are still valid.
                for (long offset = one.offset(); offset < one.to(); offset++) {
                    split.add(ack(one, offset, offset + 1));
                }
            } else {
                // A late settlement has no reply in AMQP: another client has the message.
                count += (int) (one.to() - one.offset());
            }
        }
        if (count > 0) {
            done.accept(count);
            client.settled(count);
        }
        settle(split, done);
        if (!again.isEmpty()) {
            unanswered++;
            var unused = loop.schedule(
                    () -> {
                        unanswered--;
                        settle(again, done, tries + 1);
                    },
                    PAUSE_MILLIS,
                    TimeUnit.MILLISECONDS);
        }
        unanswered--;
        sendAcks();
        leaveIfDone();
    }
}
