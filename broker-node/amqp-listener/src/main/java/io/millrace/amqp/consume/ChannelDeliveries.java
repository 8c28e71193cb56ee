package io.millrace.amqp.consume;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Vhosts;
import io.millrace.amqp.state.Outstanding;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ReplyCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * The consuming side of a channel, without frames and sockets. Used on the connection's event loop, where its futures
 * complete unless noted. The caller awaits each future before the next method that returns one, except for {@link #end},
 * after which earlier futures may never complete. Methods throw, or fail with, an {@link AmqpException}.
 */
public final class ChannelDeliveries {
    /** How long a consume or a get waits for the queue's leader. */
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final ChannelHost host;
    private final Outstanding outstanding;
    private final HeldMessages messages;
    private final Subscriptions subscriptions;
    private final SingleGets gets;

    /** @param outstanding counts the channel's publishes that are not stored yet */
    public ChannelDeliveries(ChannelHost host, Outstanding outstanding) {
        this.host = host;
        this.outstanding = outstanding;
        this.messages = new HeldMessages(host, outstanding);
        this.subscriptions = new Subscriptions(host, messages);
        this.gets = new SingleGets(host, messages);
    }

    /** Returns the messages that the client has. */
    public HeldMessages messages() {
        return messages;
    }

    /**
     * Limits the unacked messages. Completes when no further delivery can exceed the limit.
     *
     * @param count 0: unlimited
     * @param isGlobal the limit is for all consumers together, instead of each one that starts from now on
     */
    public CompletableFuture<?> qos(int count, boolean isGlobal) {
        return subscriptions.qos(count, isGlobal);
    }

    /** Starts a consumer. Completes when the queue's leader has admitted it, before its first message. */
    public CompletableFuture<?> consume(ConsumerSpec spec) {
        return subscriptions.consume(spec);
    }

    public boolean hasTag(String consumerTag) {
        return subscriptions.hasTag(consumerTag);
    }

    /** Stops a consumer. Completes after its last message, and after the deletion of an unused auto-delete queue. */
    public CompletableFuture<?> cancel(String consumerTag) {
        return subscriptions.cancel(consumerTag).thenRunAsync(() -> {}, host.loop());
    }

    /** Sends one message, after the channel's publishes and returns are stored. Completes with false if there is none. */
    public CompletableFuture<Boolean> get(AmqpQueue queue, boolean isAcked) {
        messages.flush();
        return outstanding.none().thenCompose(stored -> gets.get(queue, isAcked));
    }

    /** Grants the credit that was withheld while the host {@linkplain ChannelHost#isPaused was paused}. */
    public void resume() {
        subscriptions.resume();
    }

    /** Ends idle sessions and overdue waits. To be called every few seconds. */
    public void tick() {
        long before = host.nanos() - TIMEOUT.toNanos();
        subscriptions.expire(before);
        gets.expire(before);
    }

    /** Cancels the consumers of queues that the client may not read any more. Others get their messages. */
    public void revoke(Predicate<AmqpQueue> isForbidden) {
        for (QueueWorker worker : messages.workers()) {
            if (isForbidden.test(worker.queue())) {
                worker.end(new AmqpException(
                        ReplyCode.ACCESS_REFUSED,
                        "read access to " + Vhosts.queue(worker.queue().qualifiedName()) + " was revoked"));
                messages.revoke(worker);
            }
        }
    }

    /** Whether the channel has a consumer of one of these queues, or has fetched from one lately. */
    public boolean consumes(Predicate<AmqpQueue> queues) {
        return messages.workers().stream().map(QueueWorker::queue).anyMatch(queues);
    }

    public ChannelStatus status() {
        return subscriptions.status();
    }

    /**
     * Ends all consumers, and requeues what the client has not acked. Completes on any thread, when that and all earlier
     * methods are stored, and unused auto-delete queues are deleted.
     */
    public CompletableFuture<Void> end() {
        List<CompletableFuture<?>> effects = new ArrayList<>();
        effects.add(subscriptions.end()); // first, or the queues would deliver the requeued messages here again
        gets.end();
        messages.rollback();
        messages.recover();
        messages.workers().forEach(worker -> effects.add(worker.left()));
        effects.add(messages.settled());
        return CompletableFuture.allOf(effects.toArray(CompletableFuture[]::new));
    }
}
