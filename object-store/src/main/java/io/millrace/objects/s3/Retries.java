package io.millrace.objects.s3;

import java.io.EOFException;
import java.net.SocketException;
import java.time.Duration;
import java.util.Set;
import org.apache.hc.core5.http.ConnectionClosedException;
import org.apache.hc.core5.http.MalformedChunkCodingException;
import org.apache.hc.core5.http.NoHttpResponseException;
import org.apache.hc.core5.http.TruncatedChunkException;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.retries.DefaultRetryStrategy;
import software.amazon.awssdk.retries.api.BackoffStrategy;
import software.amazon.awssdk.retries.api.RetryStrategy;

/**
 * Decides which requests are repeated, and when. In normal operation, S3 throttles or fails some requests, or closes a
 * connection, also within a response. Other failures are left to the caller, so that it notices an outage at once.
 */
final class Retries {
    static final int ATTEMPTS = 4;

    private static final Duration FIRST_DELAY = Duration.ofMillis(100);
    private static final Duration FIRST_THROTTLED_DELAY = Duration.ofSeconds(1);
    private static final Duration MAX_DELAY = Duration.ofSeconds(4);
    private static final Set<Integer> TRANSIENT_STATUSES = Set.of(500, 502, 503, 504);
    private static final Set<String> FAILED_TRANSFERS = Set.of("BadDigest", "IncompleteBody", "RequestTimeout");

    private static final Set<Class<?>> CLOSED = Set.of(
            SocketException.class,
            NoHttpResponseException.class,
            ConnectionClosedException.class,
            TruncatedChunkException.class,
            MalformedChunkCodingException.class,
            EOFException.class);

    private Retries() {}

    static RetryStrategy strategy() {
        return DefaultRetryStrategy.standardStrategyBuilder()
                .useClientDefaults(false)
                .maxAttempts(ATTEMPTS)
                .retryOnException(failure -> isThrottled(failure) || isTransient(failure) || isClosed(failure))
                .treatAsThrottling(Retries::isThrottled)
                .backoffStrategy(BackoffStrategy.exponentialDelayHalfJitter(FIRST_DELAY, MAX_DELAY))
                .throttlingBackoffStrategy(BackoffStrategy.exponentialDelayHalfJitter(FIRST_THROTTLED_DELAY, MAX_DELAY))
                .build();
    }

    /** MinIO's codes are SlowDownRead and SlowDownWrite. */
    private static boolean isThrottled(Throwable failure) {
        return failure instanceof AwsServiceException e
                && (e.isThrottlingException() || Refusals.code(e).startsWith("SlowDown"));
    }

    private static boolean isTransient(Throwable failure) {
        return failure instanceof AwsServiceException e
                && (TRANSIENT_STATUSES.contains(e.statusCode()) || FAILED_TRANSFERS.contains(Refusals.code(e)));
    }

    /** The subclasses of SocketException mean that no connection was established. */
    private static boolean isClosed(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (CLOSED.contains(cause.getClass())) {
                return true;
            }
        }
        return false;
    }
}
