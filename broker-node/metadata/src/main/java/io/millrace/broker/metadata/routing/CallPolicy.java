package io.millrace.broker.metadata.routing;

import io.millrace.broker.leader.Retry;
import io.millrace.error.Fault;
import java.time.Duration;
import java.util.function.Predicate;

/**
 * Which faults of a call are retried until its deadline. {@link Retry} decides when. Immutable.
 *
 * @param followsLeader whether the call is repeated at the next leader and after a move, also after an unknown outcome
 * @param isRetried selects further faults to retry
 * @param searchTimeout how long the call waits while no leader is known and no attempt may have had an effect
 * @param attemptTimeout the timeout of one request to another broker
 */
public record CallPolicy(
        boolean followsLeader, Predicate<Fault> isRetried, Duration searchTimeout, Duration attemptTimeout) {
    private static final Duration UNTIL_DEADLINE = Duration.ofNanos(Long.MAX_VALUE);
    private static final Duration SHORT_ATTEMPT = Duration.ofSeconds(5);

    /** Makes one attempt. */
    public static final CallPolicy ONCE = new CallPolicy(false, fault -> false, UNTIL_DEADLINE, UNTIL_DEADLINE);

    /** Follows elections and moves. The call must be idempotent. */
    public static final CallPolicy FAILOVER = new CallPolicy(true, fault -> false, UNTIL_DEADLINE, UNTIL_DEADLINE);

    /** As {@link #FAILOVER}, for a call that a healthy leader completes at once. */
    public static final CallPolicy QUICK_FAILOVER = FAILOVER.withShortAttempts();

    /** Returns a policy that retries only the selected faults. */
    public static CallPolicy retrying(Predicate<Fault> faults) {
        return ONCE.alsoRetrying(faults);
    }

    public CallPolicy alsoRetrying(Predicate<Fault> faults) {
        return new CallPolicy(followsLeader, isRetried.or(faults), searchTimeout, attemptTimeout);
    }

    /** Fails earlier while no leader is known. This broker may be cut off from the leader while others are not. */
    public CallPolicy withSearchTimeout(Duration timeout) {
        return new CallPolicy(followsLeader, isRetried, timeout, attemptTimeout);
    }

    /** Keeps a leader that does not respond from using up the time that the next leader needs. */
    public CallPolicy withShortAttempts() {
        return new CallPolicy(followsLeader, isRetried, searchTimeout, SHORT_ATTEMPT);
    }
}
