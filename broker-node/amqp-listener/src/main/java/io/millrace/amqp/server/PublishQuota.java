package io.millrace.amqp.server;

import io.millrace.broker.quota.Tenant;
import io.millrace.broker.quota.Throttle;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Stops reading a connection that publishes faster than its quota allows. Used on the event loop. */
final class PublishQuota {
    /** A longer wait is announced by {@code connection.blocked}. */
    private static final int SILENT_SECONDS = 1;

    private final AmqpConnection connection;
    private final Tenant tenant;
    private final Throttle throttle;

    /** Not null while a message waits. */
    private @Nullable Future<?> announcement;

    private boolean isOverdue;

    PublishQuota(AmqpConnection connection, Tenant tenant) {
        this.connection = connection;
        this.tenant = tenant;
        this.throttle = tenant.newWriteThrottle();
    }

    /** Charges a message whose header has arrived. Its body is not read before the quota allows it. */
    void admit(long bytes) {
        if (!tryCharge(bytes)) {
            connection.hold();
            announcement = connection.loop().schedule(this::announce, SILENT_SECONDS, TimeUnit.SECONDS);
        }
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
        connection.notifyIfBlocked();
    }

    private void endWait() {
        isOverdue = false;
        if (announcement != null) {
            announcement.cancel(false);
            announcement = null;
        }
    }

    /** Returns the reason for {@code connection.blocked}; null: there is none. */
    @Nullable
    String blockReason() {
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
