package io.millrace.kafka.wire;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.quota.Tenant;
import io.millrace.kafka.api.call.ClientThrottles;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds the Produce requests of a connection in the socket until its quota admits them. The throttle time in responses is
 * not enough, because librdkafka ignores it.
 *
 * <p>A request that waits too long is refused, since its client would soon time out and send it again. The connection
 * keeps its place in the line. Used on the connection's event loop. The worker that starts a request may read it, since
 * no further request is admitted until then.
 */
final class QuotaGate implements AutoCloseable {
    private static final Duration MAX_WAIT = Duration.ofSeconds(10);

    /** The request behind a refused one has probably waited just as long. */
    private static final Duration WAIT_AFTER_REFUSAL = Duration.ofSeconds(1);

    private final Admission admission;
    private final ScheduledExecutorService loop;
    private final Runnable onReady;
    private final Runnable resume;
    private ClientThrottles throttles = ClientThrottles.NONE;
    private @Nullable Future<?> timer;
    private boolean isOverdue;
    private boolean isRefused;

    /** @param onReady called on the loop when {@link #admits} may have another result */
    QuotaGate(Admission admission, ScheduledExecutorService loop, Runnable onReady) {
        this.admission = admission;
        this.loop = loop;
        this.onReady = onReady;
        this.resume = () -> loop.execute(onReady);
    }

    /** Sets the client of the next request, which a login changes. */
    void identify(Caller caller) {
        Tenant tenant = admission.tenant(caller);
        if (!tenant.equals(throttles.tenant())) {
            close();
            throttles = ClientThrottles.of(tenant);
        }
    }

    ClientThrottles throttles() {
        return throttles;
    }

    /**
     * Returns whether the next Produce request is to be received now.
     *
     * @param hasResponse whether the client would learn of a refusal. If not, the request waits for any time
     */
    boolean admits(int bytes, BooleanSupplier hasResponse) {
        if (throttles.writes().acquire(bytes, resume)) {
            throttles.writes().charge(bytes);
            isRefused = false;
        } else if (isOverdue && hasResponse.getAsBoolean()) {
            isRefused = true;
        } else {
            if (timer == null) {
                timer = loop.schedule(
                        this::expire, (isRefused ? WAIT_AFTER_REFUSAL : MAX_WAIT).toMillis(), TimeUnit.MILLISECONDS);
            }
            return false;
        }
        endWait();
        return true;
    }

    /** Whether the last admitted request was not charged, and has to be refused. */
    boolean isRefused() {
        return isRefused;
    }

    private void expire() {
        isOverdue = true;
        onReady.run();
    }

    private void endWait() {
        isOverdue = false;
        if (timer != null) {
            timer.cancel(false);
            timer = null;
        }
    }

    @Override
    public void close() {
        endWait();
        throttles.writes().release();
        throttles.reads().release();
    }
}
