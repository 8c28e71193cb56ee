package io.millrace.broker.rpc.call;

import io.grpc.Context;
import io.grpc.Deadline;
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
