package io.millrace.amqp.publish;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Message;
import io.millrace.amqp.queue.QueueRouter;
import io.millrace.amqp.state.Deaths.Reason;
import io.millrace.amqp.topology.AmqpExchanges.Target;
import io.millrace.amqp.topology.AmqpQueues;
import io.millrace.amqp.topology.ExchangesByVhost;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.queue.admin.DeadMessages;
import io.millrace.broker.queue.admin.MessageScan;
import io.millrace.broker.queue.admin.PageTurns;
import io.millrace.broker.queue.admin.QueueCore;
import io.millrace.record.LogRecord;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.replication.state.queue.QueueRecord;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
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
 * stored first, then the queue forgets the messages: after a crash in between, a message is copied again. Thread safe.
 *
 * <p>A message that leads to no queue, or that a full queue refuses, is dropped. A queue with at-least-once dead
 * lettering keeps it instead, and tries again.
 */
public final class DeadLetterMoves {
    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterMoves.class);

    private static final long TIMEOUT_NANOS = Duration.ofSeconds(30).toNanos();
    private static final int MAX_AT_ONCE = 500;

    /** Maximum number of kept messages of a queue that some of their target queues have, and others do not. */
    private static final int MAX_PARTLY_COPIED = 10_000;

    private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long MAX_PAUSE_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The pause after a pass that left messages, as a multiple of the duration of the pass. */
    private static final int PAUSE_FACTOR = 10;

    private final QueueCore core;
    private final AmqpQueues queues;
    private final ExchangesByVhost exchanges;
    private final QueueRouter router;
    private final Publisher publisher;
    private final Executor calls;
    private final LongSupplier nanos;
    private final PageTurns turns;

    /** The queues whose dead messages are being copied, and whether others died since that began. */
    private final Map<QualifiedName, Boolean> moving = new ConcurrentHashMap<>();

    public DeadLetterMoves(
            QueueCore core,
            AmqpQueues queues,
            ExchangesByVhost exchanges,
            QueueRouter router,
            Publisher publisher,
            FrontEndContext context) {
        this.core = core;
        this.queues = queues;
        this.exchanges = exchanges;
        this.router = router;
        this.publisher = publisher;
        this.calls = context.calls();
        this.nanos = context.nanos();
        this.turns = new PageTurns(core.loader().admission().limitBytes(Lane.QUEUE_READ) / 4, calls);
    }

    /** Copies the dead messages of a queue, later. */
    public void begin(QualifiedName queue) {
        if (moving.put(queue, true) == null) {
            new Mover(queue).beginPass();
        }
    }

    private record Page(MessageScan.Step step, Map<Long, LogRecord> records) {}

    /** Passes over the dead messages of one queue, a page at a time, until none is left. One step runs at a time. */
    private final class Mover {
        private final QualifiedName name;

        /** The queues that have a kept message already, by its offset. They get no second copy. */
        private final Map<Long, Set<UUID>> copiedTo = new ConcurrentHashMap<>();

        private @Nullable UUID queueId;
        private long beginNanos;
        private boolean hasKept;

        Mover(QualifiedName name) {
            this.name = name;
        }

        void beginPass() {
            moving.put(name, false);
            beginNanos = nanos.getAsLong();
            hasKept = false;
            turns.await(turn -> read(0, turn));
        }

        private void read(long from, PageTurns.Turn turn) {
            AmqpQueue queue = queues.find(name);
            // A new leader begins with all dead messages that it finds.
            if (queue == null
                    || !queue.isDeclared()
                    || queue.policy().keepsDeadMessages()
                    || !router.isLedHere(queue)) {
                turn.close();
                endPass(false);
                return;
            }
            if (!queue.entry().id().equals(queueId)) {
                queueId = queue.entry().id();
                copiedTo.clear();
            }
            var unused = CompletableFuture.completedFuture(Caller.BROKER.in(name.namespace()))
                    .thenCompose(caller -> load(caller, from, turn))
                    .thenComposeAsync(page -> move(queue, page), calls)
                    .whenComplete((next, failure) -> {
                        turn.close();
                        if (failure != null) {
                            LOG.debug(
                                    "Failed to move the dead-lettered messages of queue {}; will retry", name, failure);
                            endPass(true);
                        } else if (next.isPresent() && copiedTo.size() < MAX_PARTLY_COPIED) {
                            turns.await(another -> read(next.getAsLong(), another));
                        } else {
                            endPass(hasKept || next.isPresent());
                        }
                    });
        }

        private CompletableFuture<Page> load(Caller caller, long from, PageTurns.Turn turn) {
            MessageScan scan = MessageScan.ofRows(
                    core, core.admin().get(caller, name.name()), 0, true, nanos.getAsLong() + TIMEOUT_NANOS);
            MessageScan.Step step = scan.step(from).first(MAX_AT_ONCE);
            return scan.recordsAsync(caller, step.messages()).thenApply(loaded -> {
                // A publish may wait for a full disk, and must not keep queues from reading meanwhile.
                try (loaded) {
                    turn.loaded(loaded.grant().bytes());
                    return new Page(step.within(loaded.value()), loaded.value().records());
                }
            });
        }

        /** Copies a page and forgets its messages, except those that are kept. Returns where the next page begins. */
        private CompletableFuture<OptionalLong> move(AmqpQueue queue, Page page) {
            Map<Long, CompletableFuture<Boolean>> copies = new LinkedHashMap<>();
            for (QueueRecord state : page.step().messages()) {
                LogRecord record = page.records().get(state.offset());
                // No consumer has rejected a message that was unreadable. After a repair it waits for a redrive.
                if (record != null && !state.isUnreadable()) {
                    copies.put(record.offset(), copy(queue, state, record));
                }
            }
            long end = page.step().next();
            OptionalLong next = end == Long.MAX_VALUE ? OptionalLong.empty() : OptionalLong.of(end);
            return CompletableFuture.allOf(copies.values().toArray(CompletableFuture[]::new))
                    .thenApplyAsync(
                            all -> {
                                List<Long> done = copies.keySet().stream()
                                        .filter(offset -> Objects.requireNonNull(copies.get(offset))
                                                .join())
                                        .toList();
                                hasKept |= done.size() < copies.size();
                                if (!done.isEmpty()) {
                                    forget(name, done);
                                    done.forEach(copiedTo::remove);
                                }
                                return next;
                            },
                            calls);
        }

        /** Publishes a dead message. Completes when the copies are stored, with whether the queue may forget it. */
        private CompletableFuture<Boolean> copy(AmqpQueue queue, QueueRecord state, LogRecord record) {
            Message message = Message.of(record, name.name());
            Instant time = Instant.ofEpochSecond(TimeUnit.MICROSECONDS.toSeconds(state.changedMicros()));
            Envelope letter = new DeadMessage(queue, message, record.headers(), reason(queue, state), time)
                    .route(exchanges.of(name.namespace()));
            boolean isKept = queue.policy().keepsDeadLetters();
            if (letter == null || letter.targets().isEmpty()) {
                return CompletableFuture.completedFuture(letter == null || !isKept);
            }
            Set<UUID> served = copiedTo.getOrDefault(state.offset(), Set.of());
            CompletableFuture<Boolean> all = CompletableFuture.completedFuture(true);
            for (Target target : letter.targets()) {
                if (!served.contains(target.queue().entry().id())) {
                    all = all.thenCombine(
                            publish(letter, message.body(), target, state.offset(), isKept), Boolean::logicalAnd);
                }
            }
            return all;
        }

        private CompletableFuture<Boolean> publish(
                Envelope letter, byte[] body, Target target, long offset, boolean isKept) {
            CompletableFuture<Boolean> done = new CompletableFuture<>();
            publisher.publish(letter.only(target), body, fault -> {
                if (fault == null) {
                    copiedTo.computeIfAbsent(offset, any -> ConcurrentHashMap.newKeySet())
                            .add(target.queue().entry().id());
                }
                // By default a full queue that refuses messages gets no dead letters either, as in RabbitMQ.
                done.complete(fault == null || (!isKept && Publisher.isRefusal(fault)));
            });
            return done;
        }

        private void endPass(boolean isIncomplete) {
            if (isIncomplete) {
                long pause = PAUSE_FACTOR * (nanos.getAsLong() - beginNanos);
                CompletableFuture.delayedExecutor(
                                Math.max(MIN_PAUSE_NANOS, Math.min(MAX_PAUSE_NANOS, pause)),
                                TimeUnit.NANOSECONDS,
                                calls)
                        .execute(this::beginPass);
            } else if (!moving.remove(name, false)) {
                beginPass();
            }
        }
    }

    private void forget(QualifiedName queue, List<Long> offsets) {
        DeadMessages.Selection selection = new DeadMessages.Selection(0, offsets.get(0), offsets, "", offsets.size());
        new DeadMessages(core.admin())
                .forget(
                        Caller.BROKER.in(queue.namespace()),
                        queue.name(),
                        selection,
                        false,
                        nanos.getAsLong() + TIMEOUT_NANOS);
    }

    private static Reason reason(AmqpQueue queue, QueueRecord state) {
        if (state.state() == QueueRecord.State.EXPIRED) {
            return queue.policy().isAlwaysFull() ? Reason.MAXLEN : Reason.EXPIRED;
        }
        if (state.ended() == Kind.REJECT) {
            return Reason.REJECTED;
        }
        int limit = queue.policy().settings().maxFailures();
        return limit > 0 && state.failures() >= limit ? Reason.DELIVERY_LIMIT : Reason.MAXLEN;
    }
}
