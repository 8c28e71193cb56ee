package io.millrace.amqp.server;

import io.millrace.amqp.consume.LeasedMessage;
import io.millrace.amqp.consume.QueueWorker;
import io.millrace.amqp.state.LeaseClock;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ReplyCode;
import io.netty.util.concurrent.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Extends the leases of the messages that a client has on a channel. AMQP cannot take a message away from a client. So
 * the connection is closed when a lease is lost, or is about to end. Used on the event loop.
 */
final class LeaseKeeper {
    private final AmqpConnection connection;
    private final Supplier<Stream<LeasedMessage>> messages;
    private final Map<AmqpConsumer, LeaseClock> clocks = new HashMap<>();
    private @Nullable Future<?> timer;
    private long stepNanos = Long.MAX_VALUE;

    /** @param messages returns all messages that the client has */
    LeaseKeeper(AmqpConnection connection, Supplier<Stream<LeasedMessage>> messages) {
        this.connection = connection;
        this.messages = messages;
    }

    void add(AmqpConsumer subscription) {
        LeaseClock clock = new LeaseClock(subscription.worker().lease(), nanos());
        clocks.put(subscription, clock);
        if (clock.stepNanos() < stepNanos) {
            stop();
            stepNanos = clock.stepNanos();
            timer = connection.loop().scheduleWithFixedDelay(this::step, stepNanos, stepNanos, TimeUnit.NANOSECONDS);
        }
    }

    void remove(AmqpConsumer subscription) {
        clocks.remove(subscription);
        if (clocks.isEmpty()) {
            stop();
        }
    }

    private void stop() {
        if (timer != null) {
            timer.cancel(false);
        }
        stepNanos = Long.MAX_VALUE;
    }

    private void step() {
        long now = nanos();
        Map<QueueWorker, LeaseClock> due = new HashMap<>();
        for (Map.Entry<AmqpConsumer, LeaseClock> each : clocks.entrySet()) {
            QueueWorker worker = each.getKey().worker();
            LeaseClock clock = each.getValue();
            if (each.getKey().isEmpty() || worker.isOver()) {
                clock.idle(now);
            } else if (clock.isEnding(now)) {
                close(worker, "could not be extended: the queue has no leader, or this broker cannot reach it");
                return;
            } else if (clock.isDue(now)) {
                due.put(worker, clock);
            }
        }
        if (!due.isEmpty()) {
            Map<QueueWorker, List<LeasedMessage>> held = messages.get()
                    .filter(one -> due.containsKey(one.worker()))
                    .collect(Collectors.groupingBy(LeasedMessage::worker));
            due.forEach((worker, clock) -> extend(worker, clock, held.getOrDefault(worker, List.of()), now));
        }
    }

    private void extend(QueueWorker worker, LeaseClock clock, List<LeasedMessage> held, long now) {
        clock.requested(now);
        worker.extend(held, extension -> {
            clock.answered(now, extension.isComplete());
            Set<LeasedMessage> lost = extension.lost();
            if (!lost.isEmpty() && messages.get().anyMatch(lost::contains)) {
                close(worker, "has expired, and the message may have been delivered to another consumer");
            }
        });
    }

    private void close(QueueWorker worker, String why) {
        String text = "the lease of an unacked message " + why + "; reconnect (queue '"
                + worker.queue().name() + "')";
        connection.fail(new AmqpException(ReplyCode.CONNECTION_FORCED, text), 0);
    }

    private long nanos() {
        return connection.services().nanos().getAsLong();
    }
}
