package io.millrace.broker.fetch;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Creates the fetches of one connection or stream, and owns its {@link FetchSession}, which no other client can reach. A
 * client may open the session, and then send only changes. Otherwise the session is kept without the client's knowledge,
 * for full fetches of many partitions. It serves one fetch at a time, and exists only while it has memory. Thread safe.
 */
public final class ClientFetches implements AutoCloseable {
    /** A full fetch of fewer partitions gains too little from a session. */
    static final int MIN_IMPLICIT_PARTS = 16;

    private final Fetches fetches;
    private final Admission admission;
    private final Executor loop;
    private final ReadOrder order = new ReadOrder();
    private final Redirects redirects = new Redirects();

    // This object's lock guards the other fields.
    private @Nullable FetchSession session;
    private @Nullable Grant grant;

    /** Whether the newest fetch of the session has ended. */
    private BooleanSupplier isFree = () -> true;

    /** Whether the client has opened the session. */
    private boolean isExplicit;

    private boolean isClosed;

    /** @param loop the thread of the client's connection, which gets only work that is small and does not block */
    public ClientFetches(Fetches fetches, Admission admission, Executor loop) {
        this.fetches = fetches;
        this.admission = admission;
        this.loop = loop;
    }

    /** Returns a fetch whose result has all parts of the query. It does not affect a session that the client has opened. */
    public synchronized PendingFetch full(Caller caller, FetchQuery query) {
        PendingFetch kept = isExplicit || query.parts().size() < MIN_IMPLICIT_PARTS ? null : inSession(caller, query);
        return kept == null ? alone(caller, query) : kept;
    }

    /** As {@link #full}, but never in the session. The caller may drop the fetch if it has not started it. */
    public PendingFetch alone(Caller caller, FetchQuery query) {
        PartChecks checks = checks(caller, query);
        FetchSession once = new FetchSession(checks, false);
        once.replace(checks, query.parts(), order.first(query.parts()));
        return new PendingFetch(checks, once, query, order, loop);
    }

    /** As {@link #full}, and replaces the session by one with these parts. {@link #hasSession} returns whether it could. */
    public synchronized PendingFetch open(Caller caller, FetchQuery query) {
        if (isBusy() || query.parts().isEmpty()) {
            discard();
        }
        PendingFetch kept = query.parts().isEmpty() ? null : inSession(caller, query);
        isExplicit = kept != null;
        return kept == null ? alone(caller, query) : kept;
    }

    /**
     * Returns a fetch of the session whose result has only the parts with records, an error or new bounds. A session
     * without partitions ends.
     *
     * @param query has the new and the changed parts
     * @return null if the session has ended, and the client has to send a full fetch
     */
    public synchronized @Nullable PendingFetch update(Caller caller, FetchQuery query, List<FetchQuery.Key> forgotten) {
        FetchSession open = session;
        if (open == null || !isExplicit || isBusy()) {
            endSession();
            return null;
        }
        PartChecks checks = checks(caller, query);
        open.update(checks, query.parts(), forgotten);
        if (open.size() == 0) {
            discard();
            return alone(caller, query.withParts(List.of()).withoutWait());
        }
        if (open.size() > FetchQuery.MAX_PARTS || !reserve(caller, open.bytes())) {
            discard();
            return null;
        }
        return occupy(new PendingFetch(checks, open, query, null, loop));
    }

    /** Whether the client has a session that {@link #update} can use. */
    public synchronized boolean hasSession() {
        return isExplicit;
    }

    /** Ends the session that the client has opened, if any. */
    public synchronized void endSession() {
        if (isExplicit) {
            discard();
        }
    }

    private @Nullable PendingFetch inSession(Caller caller, FetchQuery query) {
        if (isClosed || isBusy()) {
            return null;
        }
        PartChecks checks = checks(caller, query);
        if (session == null) {
            session = new FetchSession(checks, true);
            fetches.stats().sessions.increment();
        }
        FetchSession kept = session;
        List<FetchQuery.Part> parts = query.parts();
        if (!reserve(
                        caller,
                        parts.stream()
                                .mapToLong(part -> FetchSession.bytes(part))
                                .sum())
                || !kept.replace(checks, parts, order.first(parts))) {
            discard();
            return null;
        }
        return occupy(new PendingFetch(checks, kept, query, order, loop));
    }

    private PartChecks checks(Caller caller, FetchQuery query) {
        return new PartChecks(
                fetches, caller, query.isolation(), fetches.hasFollowerReads() ? query.rack() : "", redirects);
    }

    private boolean isBusy() {
        return !isFree.getAsBoolean();
    }

    private PendingFetch occupy(PendingFetch fetch) {
        isFree = fetch.ended();
        return fetch;
    }

    private boolean reserve(Caller caller, long bytes) {
        // The lane itself would admit one grant of any size.
        boolean fits = bytes <= admission.limitBytes(Lane.SESSION) / 2;
        if (fits && grant == null) {
            grant = admission.tryAdmit(caller, Lane.SESSION, bytes);
        }
        if (fits && grant != null && grant.tryResize(bytes)) {
            return true;
        }
        fetches.stats().refused.increment();
        return false;
    }

    private void discard() {
        if (session != null) {
            session.close();
            fetches.stats().sessions.decrement();
        }
        if (grant != null) {
            grant.close();
        }
        session = null;
        grant = null;
        isFree = () -> true;
        isExplicit = false;
    }

    @Override
    public synchronized void close() {
        isClosed = true;
        discard();
    }
}
