package io.millrace.member;

import io.millrace.error.Fault;
import io.millrace.v1.Endpoint;
import io.millrace.v1.JoinRequest;
import io.millrace.v1.JoinResponse;
import java.util.function.Consumer;

/** Connects a {@link GroupMember} to the broker that is presumed to be its coordinator. Used on the member's thread. */
public interface CoordinatorLink {
    /** One Join call. No method blocks. */
    interface Call {
        void send(JoinRequest message);

        void cancel(String why);

        /** Returns whether the call must be replaced, because the client has a newer certificate. */
        boolean isOutdated();
    }

    /**
     * Opens a call. The callbacks run on any thread, and must not block.
     *
     * @throws io.millrace.error.FaultException if no call can be opened any more
     */
    Call open(Consumer<JoinResponse> onMessage, Consumer<Fault> onClosed);

    /** Directs the next call to the coordinator that a broker has named. */
    void redirect(Endpoint coordinator);

    /** Directs the next call to another broker, and returns the backoff before it in nanoseconds. */
    long failed(int consecutiveFailures);
}
