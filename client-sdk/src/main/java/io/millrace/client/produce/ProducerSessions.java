package io.millrace.client.produce;

import static io.millrace.v1.ProduceServiceGrpc.getOpenProducerMethod;

import io.millrace.client.cluster.ClusterView;
import io.millrace.client.transport.Unary;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.v1.OpenProducerRequest;
import io.millrace.v1.OpenProducerResponse;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assigns sessions to partitions; a session numbers the batches. All partitions share one, until a partition needs its
 * own. Owned by the sender's thread; requests to brokers run on another thread.
 */
final class ProducerSessions {
    private static final Logger LOG = LoggerFactory.getLogger(ProducerSessions.class);

    private final ClusterView cluster;
    private final ProduceSettings settings;
    private final SenderMailbox mailbox;
    private final LongSupplier nanos;
    private final Executor background;

    /** The session of all partitions that do not need their own. */
    private @Nullable ProducerSession first;

    private boolean isFirstAsked;
    private @Nullable Fault refusal;
    private long pausedUntilNanos;

    /** @param mailbox receives the results, which must be passed to {@link #opened} and {@link #refused} */
    ProducerSessions(
            ClusterView cluster,
            ProduceSettings settings,
            SenderMailbox mailbox,
            LongSupplier nanos,
            Executor background) {
        this.cluster = cluster;
        this.settings = settings;
        this.mailbox = mailbox;
        this.nanos = nanos;
        this.background = background;
    }

    /** Assigns a session to the partition, or requests one. Returns true if the partition has a session now. */
    boolean provide(PartitionQueue queue, long now) {
        PartitionFlight flight = queue.flight();
        if (flight.isFresh() && first != null) {
            flight.begin(first);
            return true;
        }
        if (!flight.isFresh() && flight.beginNextEpoch()) {
            return true;
        }
        if (isPaused(now)) {
            return false;
        }
        if (flight.isFresh()) {
            if (!isFirstAsked) {
                isFirstAsked = true;
                ask(null);
            }
        } else if (flight.askSession()) {
            ask(queue);
        }
        return false;
    }

    void opened(SenderEvent.SessionOpened opened) {
        PartitionQueue queue = opened.queue();
        if (queue == null) {
            first = opened.session();
            refusal = null;
        } else {
            queue.flight().begin(opened.session());
        }
    }

    void refused(SenderEvent.SessionRefused refused) {
        LOG.warn("Failed to obtain a producer id; will retry: {}", refused.why());
        refusal = refused.why();
        pausedUntilNanos = nanos.getAsLong() + settings.backoff().longestNanos();
        PartitionQueue queue = refused.queue();
        if (queue == null) {
            isFirstAsked = false;
        } else {
            queue.flight().sessionFailed();
        }
    }

    /** Returns why the last request for a session failed; null: it succeeded. */
    @Nullable
    Fault refusal() {
        return refusal;
    }

    /** Returns whether requests pause after a failure; the pause ends at {@link #pausedUntilNanos}. */
    boolean isPaused(long now) {
        return refusal != null && now - pausedUntilNanos < 0;
    }

    long pausedUntilNanos() {
        return pausedUntilNanos;
    }

    private void ask(@Nullable PartitionQueue queue) {
        try {
            background.execute(() -> open(queue));
        } catch (RejectedExecutionException e) {
            mailbox.post(new SenderEvent.SessionRefused(
                    queue, Fault.of(ErrorCode.CANCELLED, "producer", "the client is closed")));
        }
    }

    private void open(@Nullable PartitionQueue queue) {
        try {
            OpenProducerResponse opened = cluster.rpc()
                    .call(
                            Unary.of(getOpenProducerMethod()),
                            OpenProducerRequest.getDefaultInstance(),
                            settings.requestNanos());
            mailbox.post(new SenderEvent.SessionOpened(
                    queue, new ProducerSession(opened.getProducerId(), (short) opened.getProducerEpoch())));
        } catch (FaultException e) {
            mailbox.post(new SenderEvent.SessionRefused(queue, e.fault()));
        } catch (RuntimeException e) {
            LOG.warn("Unexpected error while requesting a producer id", e);
            mailbox.post(new SenderEvent.SessionRefused(
                    queue, Fault.of(ErrorCode.INTERNAL, "producer", String.valueOf(e.getMessage()))));
        }
    }
}
