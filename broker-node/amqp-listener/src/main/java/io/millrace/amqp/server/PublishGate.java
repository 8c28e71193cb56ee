package io.millrace.amqp.server;

import io.millrace.amqp.publish.Publisher;
import io.millrace.amqp.wire.ServerMethod;
import io.millrace.broker.quota.Tenant;
import io.millrace.broker.quota.Throttle;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Stops reading a connection that publishes while a disk is full or a quota is exceeded. Used on the event loop. */
final class PublishGate {
    /** A longer wait is announced by {@code connection.blocked}. */
    private static final int SILENT_SECONDS = 1;

    private static final int RECHECK_MILLIS = 200;

    private final AmqpConnection connection;
    private final Publisher publisher;
    private final Tenant tenant;
    private final Throttle throttle;

    /** Not null while a message waits. */
    private @Nullable Future<?> announcement;

    private boolean isOverdue;
    private boolean isBlocked;
    private boolean isHeldByBlock;

    PublishGate(AmqpConnection connection, Publisher publisher, Tenant tenant) {
        this.connection = connection;
        this.publisher = publisher;
        this.tenant = tenant;
        this.throttle = tenant.newWriteThrottle();
    }

    /** Charges a message whose header has arrived. Its body is not read before the quota allows it. */
    void admit(long bytes) {
        if (!tryCharge(bytes)) {
            connection.hold();
            announcement = connection.loop().schedule(this::announce, SILENT_SECONDS, TimeUnit.SECONDS);
        }
        notifyIfBlocked();
        if (isBlocked && !isHeldByBlock) {
            isHeldByBlock = true;
            connection.hold();
        }
    }

    /** Charges the further copies of an admitted message. The next message waits for them. */
    void chargeCopies(long bytes) {
        throttle.charge(bytes);
    }

    private boolean tryCharge(long bytes) {
        boolean hasTurn = throttle.acquire(bytes, () -> connection.loop().execute(() -> resume(bytes)));
        if (hasTurn) {
            throttle.charge(bytes);
        }
        return hasTurn;
    }

    private void resume(long bytes) {
        if (announcement != null && tryCharge(bytes)) {
            endWait();
            connection.release();
        }
    }

    private void announce() {
        isOverdue = true;
        notifyIfBlocked();
    }

    private void endWait() {
        isOverdue = false;
        if (announcement != null) {
            announcement.cancel(false);
            announcement = null;
        }
    }

    boolean isBlocked() {
        return isBlocked;
    }

    void notifyIfBlocked() {
        String reason = blockReason();
        if (reason != null && !isBlocked) {
            isBlocked = true;
            if (connection.handshake().takesBlocks()) {
                connection.send(0, ServerMethod.blocked(reason));
            }
            scheduleRecheck();
        }
    }

    private void scheduleRecheck() {
        var _ = connection.loop().schedule(this::recheck, RECHECK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void recheck() {
        if (blockReason() != null && connection.socket().isActive()) {
            scheduleRecheck();
            return;
        }
        isBlocked = false;
        if (connection.handshake().takesBlocks()) {
            connection.send(0, ServerMethod.unblocked());
        }
        if (isHeldByBlock) {
            isHeldByBlock = false;
            connection.release();
        }
    }

    /** Returns the reason for {@code connection.blocked}; null: there is none. */
    private @Nullable String blockReason() {
        if (publisher.isBlocked()) {
            return "low on disk";
        }
        if (tenant.isFull()) {
            return "stored-bytes quota exceeded";
        }
        return isOverdue ? "bytes-in quota exceeded" : null;
    }

    void close() {
        endWait();
        throttle.release();
    }
}
