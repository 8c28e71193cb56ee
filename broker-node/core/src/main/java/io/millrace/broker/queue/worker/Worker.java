package io.millrace.broker.queue.worker;

import java.util.List;
import java.util.UUID;

/** A worker of a queue, across all its streams to this broker. Used on the queues' thread. */
public final class Worker {
    /** Maximum credit, however much the worker grants: messages that it has not read yet take memory here. */
    private static final int MAX_MESSAGES = 10_000;

    private static final long MAX_BYTES = 64 << 20;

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

    /** Whether the worker has taken back its credit, and has granted none since. */
    private boolean isStopped;

    public Worker(UUID session, WorkerListener line) {
        this.session = session;
        this.line = line;
        this.memory = new WorkerMemory(line.window());
    }

    public UUID session() {
        return session;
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
        memory = new WorkerMemory(newLine.window());
        lastPing = 0;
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
        memory.release();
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
        isStopped = false;
        messages = Math.min(MAX_MESSAGES, messages + moreMessages);
        bytes = Math.min(MAX_BYTES, bytes + moreBytes);
    }

    /** Returns the credit in bytes of delivered messages that the worker has not received. */
    public void refund(List<Delivery> deliveries) {
        deliveries.forEach(one -> bytes = Math.min(MAX_BYTES, bytes + Delivery.sizeOf(one.record())));
    }

    /** Voids all credit. The worker is notified when no message is on its way to it. */
    public void drain() {
        voidCredit();
        isDraining = true;
        isStopped = true;
        arrived(0);
    }

    private void arrived(int count) {
        onTheWay -= count;
        if (isDraining && onTheWay == 0) {
            isDraining = false;
            line.drained();
        }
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
        return isConnected && bytes > 0 ? (int) messages : 0;
    }

    /** Takes a message from the credit. Any credit in bytes is enough for a message of any size. */
    public void take(int size) {
        messages--;
        bytes -= size;
        onTheWay++;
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

    public void pinged(long number) {
        lastPing = number;
    }

    public long lastPing() {
        return lastPing;
    }
}
