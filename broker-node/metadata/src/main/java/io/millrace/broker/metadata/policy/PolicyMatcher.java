package io.millrace.broker.metadata.policy;

import io.millrace.broker.name.NamePattern;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;

/**
 * Matches names against policies, with one limit of steps for a whole operation. Used by one thread.
 *
 * <p>A request is first tried with a checking matcher, which refuses it at the limit. Replicas then apply it with a
 * multiple of that limit, and never refuse it, because the exact number of steps depends on the JDK.
 */
public final class PolicyMatcher {
    /** The limit for one queue or exchange. */
    public static final long NAME_STEPS = 2_000_000;

    /** The limit for all queues and exchanges of a namespace. */
    public static final long NAMESPACE_STEPS = 200_000_000;

    private static final int MARGIN = 4;

    private final NamePattern.Budget budget;
    private final boolean refuses;

    private PolicyMatcher(long steps, boolean refuses) {
        this.budget = new NamePattern.Budget(steps);
        this.refuses = refuses;
    }

    /** Returns a matcher that fails with INVALID_REQUEST at its limit. */
    public static PolicyMatcher checking(long steps) {
        return new PolicyMatcher(steps, true);
    }

    /** Returns a matcher for an operation that was checked with this limit. Beyond its margin, nothing matches. */
    public static PolicyMatcher applying(long steps) {
        return new PolicyMatcher(MARGIN * steps, false);
    }

    public boolean matches(StoredPolicy policy, PolicyTarget target, String name) {
        try {
            return policy.appliesTo(target)
                    && !budget.isSpent()
                    && (refuses
                            ? policy.pattern().isFoundIn(name, budget)
                            : policy.pattern().isFoundAtAnyDepth(name, budget));
        } catch (FaultException e) {
            if (refuses) {
                throw Faults.failed(
                        ErrorCode.INVALID_REQUEST,
                        StoredPolicy.resource(policy.kind(), policy.name()),
                        "Matching the " + policy.kind().text() + " '" + policy.name()
                                + "' takes too many steps. Simplify its pattern, or begin it with ^.",
                        e);
            }
            return false;
        }
    }
}
