package io.millrace.broker.queue.worker;

import com.google.common.math.LongMath;
import io.millrace.v1.QueueClient;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/** A worker of a queue, across all its streams to this broker. Used on the queues' thread. */
public final class Worker {
    /** Maximum credit, however much the worker grants: messages that it has not read yet take memory here. */
    private static final int MAX_MESSAGES = 10_000;

    private static final long MAX_BYTES = 64 << 20;

    /** How long a listener may take to grant the credit that its client has room for. */
    private static final long GRANT_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final UUID session;
    private final AckRate ackRate = new AckRate();
    private WorkerListener line;
    private WorkerMemory memory;
    private long messages;
    private long bytes;
    private long lastPing;
    private boolean isConnected = true;
    private boolean mayHaveLeases;
    private long lostNanos;
    private int onTheWay;
    private boolean isDraining;
    private int period;
    private WorkerOptions options = WorkerOptions.DEFAULT;
    private long renewedNanos;

    /** Whether the worker has stopped consuming. */
    private boolean isStopped;

    private boolean isEligible = true;
    private long lastTurn;

    /** How many of the messages on their way were assigned to a stream that has ended. */
    private int stranded;

    private Pull pull = Pull.NONE;
    private long pullEnd;

    /** The messages that the last pull of this stream asked for; 0: there was none. */
    private int pullSize;

    private boolean isPullCapped;
    private long invitedNanos;

    /** Whether the last pull got fewer messages than it asked for. */
    private boolean isPullUnfilled;

    /** Since when the listener has owed byte credit or a pull; null: it owes none. */
    private @Nullable Long owingSinceNanos;

    private @Nullable Runnable onArrival;

    /** Whether the last credit was not that of a pull. */
    private boolean hasStandingCredit;

    /** Since when a worker without standing credit has had no room; null: not noticed yet. */
    private @Nullable Long idleSinceNanos;

    private enum Pull {
        NONE,
        /** The pull has no credit yet, or none any more. */
        WAITING,
        ACTIVE,
        /** The worker is to be told when a message is ready. */
        ANSWERED,
        /** The worker was told so, and its next pull is expected. */
        INVITED
    }

    public Worker(UUID session, WorkerListener line) {
        this.session = session;
        this.line = line;
        this.memory = new WorkerMemory(line);
    }

    public UUID session() {
        return session;
    }

    /** What operators see of a worker. */
    public record Identity(UUID session, QueueClient client) {}

    /** @param isStandby the queue's rules for consumers keep it from using its credit */
    public record Status(Identity identity, boolean isStandby) {}

    public Status status() {
        return new Status(identity(), !isEligible);
    }

    public Identity identity() {
        return new Identity(session, options.client());
    }

    public WorkerListener line() {
        return line;
    }

    public WorkerMemory memory() {
        return memory;
    }

    /** Handles a reconnect of the worker, which keeps its leases. */
    public void connected(WorkerListener newLine) {
        line = newLine;
        isConnected = true;
        isStopped = false;
        voidCredit();
        memory.close();
        memory = new WorkerMemory(newLine);
        lastPing = 0;
        streamEnded();
    }

    private void streamEnded() {
        stranded = onTheWay;
        pullSize = 0;
        pull = Pull.NONE;
        isDraining = false;
        onArrival = null;
    }

    private void voidCredit() {
        messages = 0;
        bytes = 0;
        period++;
        memory.release();
    }

    /**
     * Returns a number that rises whenever all credit becomes void. Credit that was taken before is not returned.
     * Credit that was taken since is returned, or the worker would wait for it for ever.
     */
    public int period() {
        return period;
    }

    public void lost(long nowNanos) {
        isConnected = false;
        lostNanos = nowNanos;
        messages = 0;
        memory.close();
        streamEnded();
    }

    public void noteLease() {
        mayHaveLeases = true;
    }

    /** False if the worker has neither received nor settled a message. */
    public boolean mayHaveLeases() {
        return mayHaveLeases;
    }

    public boolean isConnected() {
        return isConnected;
    }

    /** Sets the options of the worker's current stream. */
    public void begin(WorkerOptions streamOptions, long nowNanos) {
        options = streamOptions;
        renewedNanos = nowNanos;
    }

    public WorkerOptions options() {
        return options;
    }

    /** Whether the worker's leases are bound to its stream. */
    public boolean isBound() {
        return options.isBound();
    }

    /** Returns whether a ping at this time extends the worker's leases, and if so starts the next interval. */
    public boolean beginsRenewal(long nowNanos, long intervalNanos) {
        if (!isBound() || nowNanos - renewedNanos < intervalNanos) {
            return false;
        }
        renewedNanos = nowNanos;
        return true;
    }

    /** Whether the worker waits for messages. One that polls, or only settles its last messages, does not. */
    public boolean isConsumer() {
        return isConnected && !options.isPolling() && !isStopped;
    }

    public long lostNanos() {
        return lostNanos;
    }

    public void credit(int moreMessages, long moreBytes) {
        isPullUnfilled = false;
        owingSinceNanos = moreBytes > 0 ? null : owingSinceNanos;
        isStopped &= options.isListener();
        hasStandingCredit = !isPulling();
        idleSinceNanos = null;
        messages = Math.min(MAX_MESSAGES, messages + moreMessages);
        bytes = Math.min(MAX_BYTES, LongMath.saturatedAdd(bytes, moreBytes));
    }

    /**
     * Begins a pull, and returns the task that grants its credit, up to a number of messages.
     *
     * @param end the pull waits for the records below this offset
     */
    public IntConsumer pull(int pulledMessages, long pulledBytes, long end) {
        voidCredit();
        pull = Pull.WAITING;
        pullEnd = end;
        pullSize = pulledMessages;
        int begunIn = period;
        return most -> {
            if (begunIn == period && pull == Pull.WAITING) {
                pull = Pull.ACTIVE;
                isPullCapped = most < pulledMessages;
                credit(Math.min(most, pulledMessages), pulledBytes);
            }
        };
    }

    /** Whether the worker's credit is that of a pull. */
    public boolean isPulling() {
        return pull == Pull.ACTIVE;
    }

    public long pullEnd() {
        return pullEnd;
    }

    /** Voids the rest of a pull, and answers it. */
    public void endPull(long ready) {
        isPullUnfilled = (messages > 0 || isPullCapped) && isConsumer();
        voidCredit();
        pull = Pull.ANSWERED;
        line.pulled(ready);
    }

    int pullSize() {
        return pullSize;
    }

    /** Whether the worker fetches single messages, unlike a cancelled consumer that only settles. */
    public boolean isFetching() {
        return options.isPolling() && pullSize > 0;
    }

    /** Whether the worker pulls again only after it is told that a message is ready. */
    boolean awaitsInvitation() {
        return pull == Pull.ANSWERED && isEligible;
    }

    /** Whether a pull of the worker is expected, or has no credit yet. */
    boolean isAboutToPull() {
        return (pull == Pull.INVITED || pull == Pull.WAITING) && isEligible;
    }

    /** Notifies the worker that a message is ready. */
    void invite(long nowNanos) {
        pull = Pull.INVITED;
        invitedNanos = nowNanos;
        line.available();
    }

    /** Stops expecting a pull if the worker was invited at a time or earlier. Returns whether it was. */
    boolean lapse(long nanos) {
        boolean isLapsed = pull == Pull.INVITED && invitedNanos - nanos <= 0;
        pull = isLapsed ? Pull.NONE : pull;
        return isLapsed;
    }

    /** Voids all credit. The worker is notified when no message is on its way to it. */
    public void drain() {
        voidCredit();
        isDraining = true;
        isPullUnfilled = false;
        isStopped |= !options.isListener();
        pull = isPulling() ? Pull.WAITING : pull;
        arrived(0);
    }

    /** Ends the worker's part as a consumer. */
    public void stop() {
        isStopped = true;
    }

    /** Voids all credit, and runs a task when no message is on its way, unless the stream ends before. */
    public void finish(Runnable task) {
        voidCredit();
        pull = Pull.NONE;
        onArrival = task;
        arrived(0);
    }

    private void arrived(int count) {
        onTheWay -= count;
        stranded = Math.max(0, stranded - count);
        if (onTheWay > 0) {
            return;
        }
        if (isDraining) {
            isDraining = false;
            if (pull == Pull.WAITING) {
                pull = Pull.ANSWERED;
                line.pulled(0);
            }
            line.drained();
        }
        Runnable task = onArrival;
        onArrival = null;
        if (task != null) {
            task.run();
        }
    }

    /** Whether messages are assigned to the worker, and not delivered yet. */
    public boolean awaitsMessages() {
        return onTheWay > 0;
    }

    /** Whether some of these were assigned to a stream that has ended. */
    public boolean hasStrandedMessages() {
        return stranded > 0;
    }

    public void deliver(long asOfPing, List<Delivery> deliveries) {
        if (isConnected) {
            deliveries.forEach(one -> one.memory().awaitClient());
            // Each stream counts pings from the start, so a ping of an earlier stream says nothing about this one.
            line.deliver(Math.min(asOfPing, lastPing), deliveries);
        } else {
            deliveries.forEach(one -> one.memory().close());
        }
        arrived(deliveries.size());
    }

    /** Returns how many messages the worker has credit for. */
    public int wanted() {
        return isConnected && isEligible && bytes > 0 ? (int) messages : 0;
    }

    /** Returns how many messages the worker can take now, or as soon as its listener has granted bytes or pulled again. */
    int room(long nowNanos) {
        if (!isConnected || !isEligible || memory.isStarved(nowNanos)) {
            return 0;
        }
        int room = isPullUnfilled ? 1 : (int) messages;
        if (!options.isListener() || bytes > 0 || room == 0) {
            return wanted();
        }
        long since = owingSinceNanos == null ? nowNanos : owingSinceNanos;
        owingSinceNanos = pull == Pull.ANSWERED ? null : since;
        return nowNanos - since <= GRANT_NANOS ? room : 0;
    }

    /** Whether the worker has {@link #room}, or is a consumer that is about to pull again or to grant its first credit. */
    boolean isWaiting(long nowNanos) {
        if (room(nowNanos) > 0) {
            return true;
        }
        if (hasStandingCredit || !isConsumer() || !isEligible) {
            return false;
        }
        idleSinceNanos = idleSinceNanos == null ? Long.valueOf(nowNanos) : idleSinceNanos;
        return nowNanos - idleSinceNanos <= GRANT_NANOS;
    }

    /** Takes a message from the credit. Any credit in bytes is enough for a message of any size. */
    public void take(int size) {
        messages--;
        bytes -= size;
        memory.charge(size);
        onTheWay++;
        noteLease();
    }

    /**
     * Returns the credit of a message that is not delivered.
     *
     * @param takenIn the {@link #period} in which the credit was taken
     */
    public void giveBack(int size, int takenIn) {
        if (takenIn == period) {
            messages++;
            bytes += size;
        }
        arrived(1);
    }

    public void acked(long count, long nowNanos) {
        ackRate.acked(count, nowNanos);
    }

    /** Returns the number of messages that the worker gets in its turn, if that exceeds its share: see {@link AckRate}. */
    public int deliverySize(long nowNanos) {
        return ackRate.deliverySize(nowNanos);
    }

    /** Sets whether the queue's rules for consumers let the worker use its credit. */
    public void eligible(boolean isEligibleNow) {
        isEligible = isEligibleNow;
    }

    long lastTurn() {
        return lastTurn;
    }

    void hadTurn(long number) {
        lastTurn = number;
    }

    public void pinged(long number) {
        lastPing = number;
    }

    public long lastPing() {
        return lastPing;
    }
}
