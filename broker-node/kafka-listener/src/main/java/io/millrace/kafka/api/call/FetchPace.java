package io.millrace.kafka.api.call;

import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a connection gets short fetch responses. They cost both sides less CPU time. But a consumer has only one
 * fetch in flight, so they would slow a client that is far away. Thread safe.
 */
public final class FetchPace {
    /** A request that follows a response within this time shows that the client is near. */
    private static final long NEAR_NANOS = TimeUnit.MICROSECONDS.toNanos(1_500);

    /** A near client may need this long for a full response. It then gets a short one now and then, as a test. */
    private static final long PERHAPS_NEAR_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

    private static final int SHORT_RESPONSES = 8;
    private static final int RESPONSES_PER_TEST = 16;

    private @Nullable Long respondedNanos;
    private long requestsSinceNear = RESPONSES_PER_TEST - 1;

    /** Returns whether the response should be short. */
    public synchronized boolean onRequest(long nowNanos) {
        if (respondedNanos == null) {
            return false;
        }
        long pause = nowNanos - respondedNanos;
        requestsSinceNear = pause < NEAR_NANOS ? 0 : requestsSinceNear + 1;
        return pause < PERHAPS_NEAR_NANOS
                && (requestsSinceNear < SHORT_RESPONSES || requestsSinceNear % RESPONSES_PER_TEST == 0);
    }

    public synchronized void onResponse(long nowNanos) {
        respondedNanos = nowNanos;
    }
}
