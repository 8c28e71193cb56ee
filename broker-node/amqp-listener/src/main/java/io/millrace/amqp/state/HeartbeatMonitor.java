package io.millrace.amqp.state;

import java.time.Duration;

/** Decides when a client is disconnected because it sends nothing, or reads nothing. */
public final class HeartbeatMonitor {
    /**
     * How long a socket may stay full. Many clients read nothing while they work on a message, and RabbitMQ gives them
     * 30 minutes for it.
     */
    private static final Duration UNREAD = Duration.ofHours(1);

    private static final int MAX_SILENT_INTERVALS = 3;

    /** 0: there are no heartbeats. */
    private final long silenceNanos;

    private long receivedNanos;
    private long fullNanos;
    private boolean isFull;

    /** @param seconds the agreed interval of heartbeats; 0: there are none */
    public HeartbeatMonitor(int seconds, long nowNanos) {
        this.silenceNanos = Duration.ofSeconds(seconds).toNanos() * MAX_SILENT_INTERVALS;
        this.receivedNanos = nowNanos;
    }

    /** Notes that the client has sent something, or that the broker does not read what it sends. */
    public void received(long nowNanos) {
        receivedNanos = nowNanos;
    }

    /** Notes that the socket has become full, or has room again. */
    public void writable(boolean isWritable, long nowNanos) {
        isFull = !isWritable;
        fullNanos = nowNanos;
    }

    /** Whether the client has sent nothing for three intervals. */
    public boolean isSilent(long nowNanos) {
        return silenceNanos > 0 && nowNanos - receivedNanos > silenceNanos;
    }

    /** Whether the socket has been full for an hour, and for three intervals. */
    public boolean isStalled(long nowNanos) {
        return isFull && nowNanos - fullNanos > Math.max(UNREAD.toNanos(), silenceNanos);
    }
}
