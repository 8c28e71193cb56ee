package io.millrace.broker.forward;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.millrace.error.FaultException;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.ProducePart;
import io.millrace.v1.ProduceRequest;
import io.millrace.v1.ProduceResponse;
import io.millrace.v1.ProduceResult;
import io.millrace.v1.ProduceServiceGrpc;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Forwards the appends of one Produce stream to the other brokers that lead the partitions. It uses one stream to each
 * broker, so the order within a partition is kept. The memory of the requests belongs to the client's stream. If a
 * leader accepts no more, {@link #isReady} is false, and the client's stream is not read.
 *
 * <p>Thread safe; {@link #pass} is called by one thread at a time. Answers come on network threads.
 */
public final class AppendRelay {
    private final @Nullable Origin origin = Origin.current();
    private final Forwarding forwarding;
    private final Outcomes outcomes;
    private final ForwardedTraffic traffic;
    private final Runnable onReady;
    private final LongSupplier nanos;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Map<Integer, LeaderStream> streams = new HashMap<>();

    @GuardedBy("lock")
    private boolean isEnded;

    private record Sent(int parts, CompletableFuture<List<ProduceResult>> answered) {}

    AppendRelay(Forwarding forwarding, Runnable onReady, LongSupplier nanos) {
        this.forwarding = forwarding;
        this.outcomes = forwarding.outcomes();
        this.traffic = forwarding.traffic();
        this.onReady = onReady;
        this.nanos = nanos;
    }

    /**
     * Forwards parts to their leader, and returns its results, in the order of the parts. The future does not fail.
     * {@code deadlineNanos}: until then the parts may wait to be proposed.
     */
    public CompletableFuture<List<ProduceResult>> pass(int broker, List<ProducePart> parts, long deadlineNanos) {
        long millis = Math.max(1, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - nanos.getAsLong()));
        ProduceRequest.Builder request = ProduceRequest.newBuilder()
                .setTimeoutMillis((int) Math.min(Integer.MAX_VALUE, millis))
                .addAllParts(parts);
        Sent sent = new Sent(parts.size(), new CompletableFuture<>());
        try {
            stream(broker).send(request, sent);
        } catch (FaultException e) {
            sent.answered().complete(failed(sent, outcomes.of(e.fault())));
        }
        return sent.answered();
    }

    private LeaderStream stream(int broker) {
        LeaderStream stream;
        synchronized (lock) {
            LeaderStream open = streams.get(broker);
            if (open != null) {
                return open;
            }
            stream = new LeaderStream(broker);
            streams.put(broker, stream);
        }
        stream.begin();
        return stream;
    }

    /** Whether all leaders in use accept more requests. */
    public boolean isReady() {
        synchronized (lock) {
            return streams.values().stream().allMatch(LeaderStream::isReady);
        }
    }

    /** Ends the streams, since no caller waits for answers any more. */
    public void end() {
        List<LeaderStream> open;
        synchronized (lock) {
            isEnded = true;
            open = List.copyOf(streams.values());
        }
        open.forEach(LeaderStream::end);
    }

    private static List<ProduceResult> failed(Sent sent, ErrorDetail error) {
        return Collections.nCopies(
                sent.parts(),
                ProduceResult.newBuilder().setError(error).setBaseOffset(-1).build());
    }

    private static ProduceResult plain(ProduceResult result) {
        return result.hasError() && result.getError().hasLeader()
                ? result.toBuilder()
                        .setError(Outcomes.withoutLeader(result.getError()))
                        .build()
                : result;
    }

    /** The stream to one leader. */
    private final class LeaderStream extends ClientCall.Listener<ProduceResponse> {
        private final int broker;
        private final SendTracker sendTracker = new SendTracker();
        private final ClientCall<ProduceRequest, ProduceResponse> call;
        private final Object sending = new Object();
        private volatile boolean isBegun;

        @GuardedBy("sending")
        private final Map<Long, Sent> unanswered = new HashMap<>();

        @GuardedBy("sending")
        private long lastId;

        @GuardedBy("sending")
        private boolean isClosed;

        private LeaderStream(int broker) {
            this.broker = broker;
            this.call = forwarding.newStream(
                    broker,
                    ProduceServiceGrpc.getProduceMethod(),
                    sendTracker.watched(Origin.with(origin, CallOptions.DEFAULT)));
        }

        /** Starts the call without holding a lock, since a call that fails at once reports that in here. */
        private void begin() {
            call.start(this, new Metadata());
            call.request(1);
            isBegun = true;
            if (isEnded()) {
                end();
            }
        }

        private boolean isReady() {
            return isBegun && call.isReady();
        }

        private void send(ProduceRequest.Builder parts, Sent sent) {
            boolean isLate;
            synchronized (sending) {
                isLate = isClosed;
                if (!isLate) {
                    ProduceRequest request = parts.setRequestId(++lastId).build();
                    unanswered.put(lastId, sent);
                    traffic.requestSent(request);
                    call.sendMessage(request);
                }
            }
            if (isLate) {
                sent.answered().complete(failed(sent, outcomes.failed(broker, Status.UNAVAILABLE, null, false)));
            }
        }

        @Override
        public void onMessage(ProduceResponse response) {
            Sent sent;
            synchronized (sending) {
                sent = unanswered.remove(response.getRequestId());
            }
            traffic.responseReceived(response);
            call.request(1);
            if (sent != null) {
                sent.answered()
                        .complete(
                                response.getResultsCount() == sent.parts()
                                        ? response.getResultsList().stream()
                                                .map(AppendRelay::plain)
                                                .toList()
                                        : failed(sent, outcomes.failed(broker, Status.INTERNAL, null, true)));
            }
        }

        @Override
        public void onReady() {
            onReady.run();
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            forget(this);
            List<Sent> left;
            synchronized (sending) {
                isClosed = true;
                left = List.copyOf(unanswered.values());
                unanswered.clear();
            }
            ErrorDetail error = outcomes.failed(broker, status, trailers, sendTracker.isPossible());
            for (Sent sent : left) {
                traffic.failed();
                sent.answered().complete(failed(sent, error));
            }
            onReady.run();
        }

        private void end() {
            boolean isIdle;
            synchronized (sending) {
                if (!isBegun || isClosed) {
                    return;
                }
                isClosed = true;
                isIdle = unanswered.isEmpty();
            }
            if (isIdle) {
                call.halfClose();
            } else {
                call.cancel("the client disconnected", null);
            }
        }
    }

    private boolean isEnded() {
        synchronized (lock) {
            return isEnded;
        }
    }

    private void forget(LeaderStream stream) {
        synchronized (lock) {
            streams.remove(stream.broker, stream);
        }
    }
}
