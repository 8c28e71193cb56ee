package io.millrace.broker.leader;

import io.millrace.error.Fault;
import java.time.Duration;
import java.util.function.Predicate;

/**
 * Which faults of an operation are retried, and for how long. {@link Retry} decides when.
 *
 * @param searchDeadlineNanos the operation fails at this time if no leader is known and no attempt may have had an effect
 * @param attemptTimeoutNanos the timeout of one attempt at another broker
 */
public record RetryPolicy(
        Predicate<Fault> isRetryable, long deadlineNanos, long searchDeadlineNanos, long attemptTimeoutNanos) {
    /** A leader that does not respond must not use up the time that the next leader needs. */
    private static final Duration SHORT_ATTEMPT = Duration.ofSeconds(5);

    public static RetryPolicy of(Predicate<Fault> isRetryable, long deadlineNanos) {
        return new RetryPolicy(isRetryable, deadlineNanos, deadlineNanos, Long.MAX_VALUE);
    }

    /** Fails earlier while no leader is known. This broker may be cut off from the leader while others are not. */
    public RetryPolicy withSearchDeadline(long nanos) {
        return new RetryPolicy(isRetryable, deadlineNanos, Math.min(deadlineNanos, nanos), attemptTimeoutNanos);
    }

    /** Limits the duration of each attempt, for an operation that a healthy leader completes at once. */
    public RetryPolicy withShortAttempts() {
        return new RetryPolicy(isRetryable, deadlineNanos, searchDeadlineNanos, SHORT_ATTEMPT.toNanos());
    }

    public long attemptDeadline(long nowNanos) {
        return nowNanos + Math.min(deadlineNanos - nowNanos, attemptTimeoutNanos);
    }
}
