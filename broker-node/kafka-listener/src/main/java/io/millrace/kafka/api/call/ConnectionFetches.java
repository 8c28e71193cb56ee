package io.millrace.kafka.api.call;

import io.millrace.broker.core.Core;
import io.millrace.broker.fetch.ClientFetches;
import io.millrace.kafka.fault.KafkaError;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The fetches of one connection, with the ID and the epoch of its session (KIP-227). The session ends with the
 * connection. Thread safe.
 */
public final class ConnectionFetches {
    /** The session ID of a response without a session. */
    public static final int NO_SESSION = 0;

    private static final long PLAIN_ERRORS_NANOS = TimeUnit.MILLISECONDS.toNanos(200);
    private static final long ERROR_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final FetchPace pace = new FetchPace();
    private @Nullable Long firstErrorNanos;
    private @Nullable ClientFetches client;
    private int id;
    private int nextEpoch;
    private boolean usesTopicIds;

    public synchronized ClientFetches client(Core core, Call call) {
        ClientFetches known = client;
        if (known == null) {
            known = new ClientFetches(core.fetches(), core.admission(), call.loop());
            client = known;
            var _ = call.link().closed().thenRun(known::close);
        }
        return known;
    }

    public FetchPace pace() {
        return pace;
    }

    /** Gives the session that a full request is about to open a new ID. */
    public synchronized void restart(boolean withTopicIds) {
        id = next(id);
        nextEpoch = 1;
        usesTopicIds = withTopicIds;
    }

    public synchronized int sessionId() {
        return client != null && client.hasSession() ? id : NO_SESSION;
    }

    /** Checks an incremental request, and returns its error. Without one, the session expects the next epoch. */
    public synchronized short advance(int sessionId, int epoch, boolean withTopicIds) {
        if (sessionId == NO_SESSION || sessionId != sessionId()) {
            return KafkaError.FETCH_SESSION_ID_NOT_FOUND;
        }
        if (epoch != nextEpoch) {
            return KafkaError.INVALID_FETCH_SESSION_EPOCH;
        }
        if (withTopicIds != usesTopicIds) {
            return KafkaError.FETCH_SESSION_TOPIC_ID_ERROR;
        }
        nextEpoch = next(nextEpoch);
        return KafkaError.NONE;
    }

    /**
     * Returns whether an error may name a preferred replica. The first errors of a period do not, because librdkafka
     * ignores an error that names one, and would not refresh its metadata.
     */
    public synchronized boolean mayRedirectAfterError(long nowNanos) {
        if (firstErrorNanos == null || nowNanos - firstErrorNanos >= ERROR_PERIOD_NANOS) {
            firstErrorNanos = nowNanos;
        }
        return nowNanos - firstErrorNanos >= PLAIN_ERRORS_NANOS;
    }

    private static int next(int number) {
        return number == Integer.MAX_VALUE ? 1 : number + 1;
    }
}
