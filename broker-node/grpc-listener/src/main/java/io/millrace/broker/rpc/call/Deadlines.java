package io.millrace.broker.rpc.call;

import io.grpc.Context;
import io.grpc.Deadline;
import io.millrace.broker.forward.SplitCall;
import io.millrace.broker.manage.BrokerSurvey;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Computes the deadlines of calls: the earlier of the client's deadline and its timeout, or the broker's default.
 * Thread safe.
 */
public record Deadlines(Duration standard, LongSupplier nanos) {
    /** Returns the deadline of the call that runs on this thread. */
    public long ofCall() {
        return within(0, Context.current().getDeadline());
    }

    /** As {@link #ofCall}, but at most {@code most} from now. */
    public long ofCallAtMost(Duration most) {
        return Math.min(ofCall(), nanos.getAsLong() + most.toNanos());
    }

    /** As {@link #ofCall}, but early enough that a partial result still reaches the client. */
    public long ofPartialResult() {
        return ofCallAtMost(partialResultTimeout());
    }

    /** As {@link #ofPartialResult}, but at most {@code most} from now. */
    public long ofPartialResultAtMost(Duration most) {
        return Math.min(ofPartialResult(), ofCallAtMost(most));
    }

    /** Returns the deadline for the parts of a call. A write gets all the time, since a timeout leaves its outcome unknown. */
    public long ofParts(SplitCall<?, ?, ?, ?> split) {
        return split.isWrite() ? ofCall() : ofPartialResult();
    }

    /** Returns how long the call that runs on this thread may wait for the parts of its result. */
    public static Duration partialResultTimeout() {
        Deadline deadline = Context.current().getDeadline();
        return deadline == null
                ? BrokerSurvey.NO_TIMEOUT
                : BrokerSurvey.withoutMargin(deadline.timeRemaining(TimeUnit.NANOSECONDS));
    }

    /** Returns the deadline of a request in a stream. {@code timeoutMillis}: 0 is the default. */
    public long ofRequest(int timeoutMillis) {
        return within(timeoutMillis, null);
    }

    public long within(int timeoutMillis, @Nullable Deadline deadline) {
        long left = timeoutMillis == 0
                ? standard.toNanos()
                : TimeUnit.MILLISECONDS.toNanos(Integer.toUnsignedLong(timeoutMillis));
        if (deadline != null) {
            left = timeoutMillis == 0
                    ? deadline.timeRemaining(TimeUnit.NANOSECONDS)
                    : Math.min(left, deadline.timeRemaining(TimeUnit.NANOSECONDS));
        }
        return nanos.getAsLong() + left;
    }
}
