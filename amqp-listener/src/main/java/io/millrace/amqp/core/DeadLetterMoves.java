package io.millrace.amqp.core;

import io.millrace.amqp.route.RoutedMessage;
import io.millrace.amqp.state.Deaths;
import io.millrace.amqp.state.Deaths.Death;
import io.millrace.amqp.state.Deaths.Reason;
import io.millrace.amqp.state.RoutingKeys;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.Properties;
import io.millrace.broker.access.Caller;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.queue.admin.DeadMessages;
import io.millrace.broker.queue.admin.QueueAdmin;
import io.millrace.broker.queue.admin.QueueAdmin.Browsed;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.record.LogRecord;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.replication.state.queue.QueueRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes dead messages to the dead-letter exchange of their queue. It works at the queue's leader. The copies are
 * stored first, then the queue forgets the messages: after a crash in between, a message is copied again. Messages
 * without a dead-letter exchange are dropped. Thread safe.
 */
final class DeadLetterMoves {
    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterMoves.class);
    private static final long TIMEOUT_NANOS = Duration.ofSeconds(30).toNanos();
    private static final int MOST_AT_ONCE = 500;
    private static final int FIRST_AT_ONCE = 8;

    /** The size of the messages that are copied together. A single one may be larger. */
    private static final int BYTES_AT_ONCE = 1 << 20;

    private static final int PAUSE_SECONDS = 1;

    private final QueueAdmin admin;
    private final AmqpQueues queues;
    private final ExchangesByVhost exchanges;
    private final QueueWays ways;
    private final Publisher publisher;
    private final Executor calls;
    private final LongSupplier nanos;

    /** The queues whose dead messages are being copied, and whether others died since that began. */
    private final Map<QualifiedName, Boolean> moving = new ConcurrentHashMap<>();

    /** @param calls runs calls that block */
    DeadLetterMoves(
            QueueAdmin admin,
            AmqpQueues queues,
            ExchangesByVhost exchanges,
            QueueWays ways,
            Publisher publisher,
            Executor calls,
            LongSupplier nanos) {
        this.admin = admin;
        this.queues = queues;
        this.exchanges = exchanges;
        this.ways = ways;
        this.publisher = publisher;
        this.calls = calls;
        this.nanos = nanos;
    }

    /** Copies the dead messages of a queue, later. */
    void begin(QualifiedName queue) {
        if (moving.put(queue, true) == null) {
            calls.execute(() -> move(queue, FIRST_AT_ONCE));
        }
    }

    private void move(QualifiedName name, int atOnce) {
        moving.put(name, false);
        AmqpQueue queue = queues.find(name);
        // A new leader begins with all dead messages that it finds.
        if (queue == null || !queue.isDeclared() || !ways.isLedHere(queue)) {
            moving.remove(name);
            return;
        }
        List<Browsed> dead;
        try {
            dead = admin.browse(Caller.BROKER.in(name.namespace()), name.name(), 0, true, 0, atOnce, true);
        } catch (FaultException e) {
            later(name, e);
            return;
        }
        List<Browsed> readable =
                dead.stream().filter(one -> one.record() != null).toList();
        if (readable.isEmpty()) {
            if (!moving.remove(name, false)) {
                calls.execute(() -> move(name, FIRST_AT_ONCE));
            }
            return;
        }
        List<Long> copied = new ArrayList<>();
        List<CompletableFuture<?>> copies = new ArrayList<>();
        long bytes = 0;
        for (Browsed one : readable) {
            LogRecord record = Objects.requireNonNull(one.record());
            byte[] value = record.value();
            bytes += value == null ? 0 : value.length;
            copied.add(one.state().offset());
            copies.add(copy(queue, one.state(), Message.of(record, name.name())));
        }
        int next = bytes > BYTES_AT_ONCE ? Math.max(1, atOnce / 2) : Math.min(MOST_AT_ONCE, 2 * atOnce);
        var unused = CompletableFuture.allOf(copies.toArray(CompletableFuture[]::new))
                .thenRunAsync(() -> forget(name, copied), calls)
                .whenComplete((done, failure) -> {
                    if (failure == null) {
                        calls.execute(() -> move(name, next));
                    } else {
                        later(name, failure);
                    }
                });
    }

    private void forget(QualifiedName queue, List<Long> offsets) {
        DeadMessages.Selection selection = new DeadMessages.Selection(0, offsets.get(0), offsets, "", offsets.size());
        new DeadMessages(admin)
                .forget(
                        Caller.BROKER.in(queue.namespace()),
                        queue.name(),
                        selection,
                        false,
                        nanos.getAsLong() + TIMEOUT_NANOS);
    }

    private void later(QualifiedName queue, Throwable failure) {
        LOG.debug("The dead messages of queue {} stay for now", queue, failure);
        CompletableFuture.delayedExecutor(PAUSE_SECONDS, TimeUnit.SECONDS, calls)
                .execute(() -> move(queue, FIRST_AT_ONCE));
    }

    /** Publishes a dead message. Completes when the copies are stored, or at once if it leads to no queue. */
    private CompletableFuture<?> copy(AmqpQueue queue, QueueRecord state, Message message) {
        String exchange = queue.declared().deadLetterExchange();
        if (exchange == null) {
            return CompletableFuture.completedFuture(true);
        }
        Reason reason = reason(queue, state);
        Message letter = message;
        Properties read;
        List<String> keys;
        try {
            Properties before = Properties.read(message.properties());
            List<String> own = RoutingKeys.of(message.routingKey(), before.headers());
            String key = queue.declared().deadLetterKey();
            Instant time = Instant.ofEpochSecond(TimeUnit.MICROSECONDS.toSeconds(state.changedMicros()));
            byte[] properties = Properties.edited(
                    message.properties(),
                    Deaths.after(
                            before.headers(),
                            new Death(queue.name(), reason, time, message.exchange(), own, before.expiration())),
                    key == null ? Set.of() : Set.of(RoutingKeys.CC),
                    false);
            keys = key == null ? own : List.of(key);
            letter = new Message(exchange, keys.get(0), properties, message.body());
            read = Properties.read(properties);
        } catch (AmqpException e) {
            LOG.warn("A dead message of queue {} is dropped: its properties are damaged", queue.name(), e);
            return CompletableFuture.completedFuture(true);
        }
        Map<String, @Nullable Object> headers = read.headers();
        List<AmqpQueue> targets =
                exchanges.of(queue.topic().namespace()).route(exchange, new RoutedMessage(keys, headers)).stream()
                        .filter(target -> reason == Reason.REJECTED || !Deaths.isCycle(headers, target.name()))
                        .toList();
        if (targets.isEmpty()) {
            return CompletableFuture.completedFuture(true);
        }
        CompletableFuture<Boolean> stored = new CompletableFuture<>();
        publisher.publish(targets, letter, read, fault -> complete(stored, fault));
        return stored;
    }

    private static void complete(CompletableFuture<Boolean> stored, @Nullable Fault fault) {
        if (fault == null || Publisher.isRefusal(fault)) {
            stored.complete(true); // a full queue that refuses messages gets no dead letters either, as in RabbitMQ
        } else {
            stored.completeExceptionally(fault.asException());
        }
    }

    private static Reason reason(AmqpQueue queue, QueueRecord state) {
        if (state.state() == QueueRecord.State.EXPIRED) {
            return queue.declared().isAlwaysFull() ? Reason.MAXLEN : Reason.EXPIRED;
        }
        Kind ended = state.ended();
        // A message that no client had can only be dead because the queue was too long.
        return ended == null ? Reason.MAXLEN : ended == Kind.REJECT ? Reason.REJECTED : Reason.DELIVERY_LIMIT;
    }
}
