package io.millrace.amqp.consume;

import io.millrace.amqp.consume.ChannelCredit.Account;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Replies;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.broker.queue.worker.WorkerOptions;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The consumers of a channel. {@link ChannelDeliveries} describes the methods. Used on the event loop. */
final class Subscriptions {
    private static final int MAX_IN_FLIGHT = 1_000;
    private static final int MAX_IN_FLIGHT_WITH_SHORT_TTL = 10_000;
    private static final int SHORT_TTL_MILLIS = 1_000;

    private final ChannelHost host;
    private final HeldMessages messages;
    private final ChannelCredit credit;
    private final Map<String, Subscription> byTag = new LinkedHashMap<>();
    private int prefetch;
    private boolean isEnded;

    Subscriptions(ChannelHost host, HeldMessages messages) {
        this.host = host;
        this.messages = messages;
        this.credit = new ChannelCredit(() -> isEnded || host.isPaused());
    }

    CompletableFuture<?> qos(int count, boolean isGlobal) {
        if (!isGlobal) {
            prefetch = count;
            return CompletableFuture.completedFuture(true);
        }
        credit.channelPrefetch(count);
        return CompletableFuture.allOf(
                byTag.values().stream().map(one -> one.worker.drained()).toArray(CompletableFuture[]::new));
    }

    boolean hasTag(String tag) {
        return byTag.containsKey(tag);
    }

    CompletableFuture<?> consume(ConsumerSpec spec) {
        if (hasTag(spec.tag())) {
            throw new AmqpException(ReplyCode.NOT_ALLOWED, "attempt to reuse consumer tag '" + spec.tag() + "'");
        }
        WorkerOptions options = WorkerOptions.consumer(spec.priority(), spec.isExclusive())
                .withClient("amqp", host.connectionId(), spec.tag(), spec.isAcked() ? prefetch : 0);
        host.checkSession();
        host.addConsumer(spec.queue(), options);
        Subscription subscription = new Subscription(spec, options);
        byTag.put(spec.tag(), subscription);
        messages.start(subscription.worker, spec.isAcked() ? subscription.account : null);
        return subscription.admitted;
    }

    /** A burst of messages with a short time to live would expire whenever it has used up the credit. */
    private static int maxInFlight(AmqpQueue queue) {
        long ttlMillis = queue.policy().shownSettings().limits().ttlMillis();
        return ttlMillis > 0 && ttlMillis <= SHORT_TTL_MILLIS ? MAX_IN_FLIGHT_WITH_SHORT_TTL : MAX_IN_FLIGHT;
    }

    CompletableFuture<?> cancel(String tag) {
        Subscription subscription = byTag.get(tag);
        return subscription == null ? CompletableFuture.completedFuture(true) : subscription.cancel();
    }

    void resume() {
        credit.resume();
    }

    /** Fails the consumers that have waited for their queue's leader since before a time. */
    void expire(long beforeNanos) {
        for (Subscription one : List.copyOf(byTag.values())) {
            if (!one.admitted.isDone() && one.startNanos - beforeNanos < 0) {
                one.ended(Replies.noAnswer(one.spec.queue().qualifiedName()));
            }
        }
    }

    ChannelStatus status() {
        return new ChannelStatus(
                prefetch,
                credit.channelPrefetch(),
                messages.unackedCount(),
                messages.uncommittedCount(),
                byTag.values().stream().map(Subscription::status).toList());
    }

    /** Ends all consumers. Completes when the auto-delete queues that have no others are deleted. */
    CompletableFuture<?> end() {
        isEnded = true;
        return CompletableFuture.allOf(
                List.copyOf(byTag.values()).stream().map(Subscription::abort).toArray(CompletableFuture[]::new));
    }

    /** One consumer. What its client has not acked stays with the channel after its end. */
    private final class Subscription implements QueueWorker.Client {
        private final ConsumerSpec spec;
        private final int ownPrefetch = prefetch;
        private final long startNanos = host.nanos();
        private final QueueWorker worker;
        private final Account account;
        private final CompletableFuture<Boolean> admitted = new CompletableFuture<>();

        /** Whether the client gets no further message. */
        private boolean isOver;

        Subscription(ConsumerSpec spec, WorkerOptions options) {
            this.spec = spec;
            this.worker = new QueueWorker(spec.queue(), options, host, this);
            this.account = credit.open(worker, spec.isAcked(), ownPrefetch, maxInFlight(spec.queue()));
        }

        /** Ends the consumer after the messages that are on their way. */
        CompletableFuture<?> cancel() {
            stopCredit();
            return worker.drained().thenCompose(done -> remove());
        }

        /** Ends the consumer at once. The leader still counts it for a moment, so the queue is checked twice. */
        CompletableFuture<?> abort() {
            stopCredit();
            return CompletableFuture.allOf(
                    remove(), worker.drained().thenCompose(done -> host.deleteIfUnused(spec.queue())));
        }

        private void stopCredit() {
            account.close();
            worker.cancel();
        }

        private CompletableFuture<?> remove() {
            isOver = true;
            return byTag.remove(spec.tag(), this)
                    ? host.removeConsumer(spec.queue())
                    : CompletableFuture.completedFuture(true);
        }

        @Override
        public void connected() {
            account.connected();
            admitted.complete(true);
        }

        @Override
        public void disconnected() {
            account.disconnected();
        }

        @Override
        public void delivered(List<DeliveredMessage> arrived) {
            if (isOver) {
                worker.release(arrived);
            } else {
                arrived.forEach(this::send);
            }
        }

        private void send(DeliveredMessage message) {
            account.delivered(message.held().bytes());
            host.deliver(spec.tag(), messages.add(message.held(), spec.isAcked()), message, isWritten -> {
                messages.written(message, spec.isAcked(), isWritten);
                if (isWritten) {
                    account.written(message.held().bytes());
                }
            });
        }

        @Override
        public void voided(long ready) {
            account.voided();
        }

        @Override
        public void available() {
            account.available();
        }

        @Override
        public void ended(AmqpException why) {
            if (!isOver) {
                var _ = abort();
                if (!admitted.completeExceptionally(why)) {
                    host.cancelled(spec.tag());
                }
            }
        }

        ChannelStatus.Consumer status() {
            return new ChannelStatus.Consumer(
                    spec.tag(), spec.queue(), spec.isAcked(), ownPrefetch, spec.priority(), spec.isExclusive());
        }
    }
}
