package io.millrace.amqp.consume;

import io.millrace.amqp.consume.ChannelCredit.Account;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.state.Outstanding;
import io.millrace.amqp.state.UnackedTags;
import io.millrace.replication.state.queue.QueueChange.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The messages that a client has on a channel, until it acks them or gives them back. Used on the event loop. */
public final class HeldMessages {
    private final ChannelHost host;

    /** Counts the returns and rejects that are not stored yet, together with the channel's publishes. */
    private final Outstanding outstanding;

    /** Acks are counted apart, since they do not change what the next {@code basic.get} returns. */
    private final Outstanding outstandingAcks = new Outstanding();

    private final UnackedTags<LeasedMessage> unacked = new UnackedTags<>();

    /** The sessions that have messages or can get some, and the accounts of those under a prefetch. */
    private final Map<QueueWorker, @Nullable Account> sessions = new LinkedHashMap<>();

    /** Acks that arrived since the last {@link #flush}. Clients ack one by one, and one call carries all. */
    private final List<LeasedMessage> acked = new ArrayList<>();

    /** What the client has settled since its last commit. */
    private final List<Uncommitted> uncommitted = new ArrayList<>();

    private boolean isTransactional;
    private boolean isFlushPlanned;

    /** @param how settles the messages at the commit */
    private record Uncommitted(Map<Long, LeasedMessage> messages, Consumer<Collection<LeasedMessage>> how) {}

    HeldMessages(ChannelHost host, Outstanding outstanding) {
        this.host = host;
        this.outstanding = outstanding;
    }

    /**
     * Starts a session.
     *
     * @param account null: its messages count towards no prefetch
     */
    void start(QueueWorker worker, @Nullable Account account) {
        sessions.put(worker, account);
        host.changeSessions(1);
        var _ = worker.left().thenRun(() -> {
            sessions.remove(worker);
            host.changeSessions(-1);
        });
        worker.start();
    }

    List<QueueWorker> workers() {
        return List.copyOf(sessions.keySet());
    }

    // ---- deliveries

    /** Returns the delivery tag of a message that goes to the client. */
    long add(LeasedMessage message, boolean isAcked) {
        if (!isAcked) {
            return skipTag();
        }
        host.changeUnacked(1);
        return unacked.add(message);
    }

    /** Returns the delivery tag of a message that needs no ack. */
    public long skipTag() {
        return unacked.skip();
    }

    /** Handles the end of a message's write. That settles a message that the client does not ack. */
    void written(DeliveredMessage message, boolean isAcked, boolean isWritten) {
        message.memory().close();
        if (isAcked) {
            return;
        }
        if (!isWritten) {
            message.held().worker().release(List.of(message));
            return;
        }
        acked.add(message.held());
        if (!isFlushPlanned) {
            isFlushPlanned = true;
            host.loop().execute(this::flushAsPlanned); // with the other messages of the same write
        }
    }

    private void flushAsPlanned() {
        isFlushPlanned = false;
        flush();
    }

    // ---- methods of the client

    /** Acks messages with the next {@link #flush}. */
    public void ack(long tag, boolean multiple) {
        take(tag, multiple, acked::addAll);
    }

    public void nack(long tag, boolean multiple, boolean requeue) {
        take(tag, multiple, requeue ? this::requeue : this::reject);
    }

    /** Requeues all unacked messages. */
    public void recover() {
        apply(unacked.takeAll(), this::requeue);
    }

    private void take(long tag, boolean multiple, Consumer<Collection<LeasedMessage>> how) {
        if (!isTransactional) {
            apply(unacked.take(tag, multiple), how);
            return;
        }
        Map<Long, LeasedMessage> taken = unacked.takeTagged(tag, multiple);
        if (!taken.isEmpty()) {
            uncommitted.add(new Uncommitted(taken, how));
        }
    }

    private void apply(Collection<LeasedMessage> messages, Consumer<Collection<LeasedMessage>> how) {
        host.changeUnacked(-messages.size());
        how.accept(messages);
    }

    public void selectTransactions() {
        isTransactional = true;
    }

    /** Settles what the client has settled in the transaction. */
    public void commit() {
        uncommitted.forEach(one -> apply(one.messages().values(), one.how()));
        uncommitted.clear();
    }

    /** The client has the messages as before the transaction. */
    public void rollback() {
        uncommitted.forEach(one -> unacked.restore(one.messages()));
        uncommitted.clear();
    }

    // ---- settlements

    /** Passes on the acks that have arrived. */
    public void flush() {
        flush(false);
    }

    private void flush(boolean isAwaited) {
        if (!acked.isEmpty()) {
            byWorker(acked, (worker, some) -> finish(worker, Kind.ACK, some, isAwaited));
            acked.clear();
        }
    }

    /** Completes when all that the client has published and settled on the channel is stored. */
    public CompletableFuture<Void> settled() {
        flush(true);
        return CompletableFuture.allOf(outstanding.none(), outstandingAcks.none());
    }

    private void reject(Collection<LeasedMessage> messages) {
        flush(); // in the order of the client's methods
        byWorker(messages, (worker, some) -> finish(worker, worker.rejectKind(), some, true));
    }

    private void finish(QueueWorker worker, Kind kind, List<LeasedMessage> messages, boolean isAwaited) {
        Account account = sessions.get(worker);
        Outstanding unstored = kind == Kind.ACK ? outstandingAcks : outstanding;
        unstored.add(messages.size());
        worker.settle(
                kind, messages, isAwaited, account == null ? Credit.NONE : account.acked(messages.size()), count -> {
                    if (account != null) {
                        account.acksStored(count);
                    }
                    unstored.done(count);
                });
    }

    private void requeue(Collection<LeasedMessage> messages) {
        giveBack(messages, queue -> queue.countsReturns() ? Kind.RETRY : Kind.RELEASE);
    }

    private void giveBack(Collection<LeasedMessage> messages, Function<AmqpQueue, Kind> kind) {
        flush(); // in the order of the client's methods
        byWorker(messages, (worker, some) -> {
            Account account = sessions.get(worker);
            if (account != null) {
                account.returned(some.size());
            }
            outstanding.add(some.size());
            worker.settle(kind.apply(worker.queue()), some, true, Credit.NONE, count -> {
                if (account != null) {
                    account.returnsStored(count);
                }
                outstanding.done(count);
            });
        });
    }

    /** Groups messages by their session, without the {@linkplain #revoke revoked} ones. */
    private static void byWorker(
            Collection<LeasedMessage> messages, BiConsumer<QueueWorker, List<LeasedMessage>> then) {
        Map<QueueWorker, List<LeasedMessage>> groups = new LinkedHashMap<>();
        for (LeasedMessage one : messages) {
            if (one.worker().holds(one)) {
                groups.computeIfAbsent(one.worker(), any -> new ArrayList<>()).add(one);
            }
        }
        groups.forEach(then);
    }

    /** Returns the messages of a session to the queue. The client may still settle them, which has no effect. */
    void revoke(QueueWorker worker) {
        giveBack(
                Stream.concat(unacked.all().stream(), inTransaction())
                        .filter(one -> one.worker() == worker)
                        .toList(),
                queue -> Kind.RELEASE);
    }

    // ---- status

    private Stream<LeasedMessage> inTransaction() {
        return uncommitted.stream().flatMap(one -> one.messages().values().stream());
    }

    int unackedCount() {
        return unacked.all().size();
    }

    int uncommittedCount() {
        return (int) inTransaction().count();
    }

    /** Returns for how long the client has had its oldest message; 0: it has none. */
    public long oldestAgeNanos() {
        long now = host.nanos();
        return Stream.concat(unacked.all().stream().limit(1), inTransaction())
                .mapToLong(one -> now - one.arrivedNanos())
                .max()
                .orElse(0);
    }
}
