package io.millrace.broker.forward;

import com.google.common.primitives.Ints;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.millrace.broker.admission.Admission;
import io.millrace.error.FaultException;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchResult;
import io.millrace.v1.FetchServiceGrpc;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A fetch that another broker answers, in a call of its own. The call's headers signal that there is an answer, and its size. Its
 * bytes are read from the network only when they are requested, and until then the leader holds them. If that may take
 * long, the call is cancelled, and repeated when its turn has come. Thread safe.
 *
 * <p>Such a call has a small window, because it has no grant yet. The fetch of a backlog need not wait, so it obtains its grant
 * first, and its call has a window for the whole response. That call requests only as much as the grant covers.
 */
final class RemoteReading implements Reading {
    private final int broker;
    private final FetchRequest request;
    private final PartRotation rotation;
    private final int maxBytes;
    private final RemoteBacklogs backlogs;
    private final @Nullable Origin origin = Origin.current();
    private final Forwarding forwarding;
    private final Outcomes outcomes;
    private final ForwardedTraffic traffic;
    private final AtomicBoolean isReadable = new AtomicBoolean();
    private final CompletableFuture<@Nullable FetchResponse> answer = new CompletableFuture<>();
    private final Object lock = new Object();
    private volatile @Nullable Runnable onReadable;
    private volatile int announcedBytes;

    @GuardedBy("lock")
    private @Nullable Attempt current;

    @GuardedBy("lock")
    private boolean isAsked;

    @GuardedBy("lock")
    private boolean isUnwanted;

    @GuardedBy("lock")
    private boolean isResting;

    RemoteReading(int broker, FetchRequest request, int maxBytes, RemoteBacklogs backlogs, Forwarding forwarding) {
        this.backlogs = backlogs;
        this.broker = broker;
        this.rotation = PartRotation.of(request);
        this.request = rotation.apply(request);
        this.maxBytes = maxBytes;
        this.forwarding = forwarding;
        this.outcomes = forwarding.outcomes();
        this.traffic = forwarding.traffic();
    }

    @Override
    public void start(Runnable whenReadable) {
        onReadable = whenReadable;
        if (backlogs.take(request) || isResting()) {
            announcedBytes = maxBytes;
            becomeReadable();
        } else {
            begin(request, Integer.MAX_VALUE);
        }
    }

    private void begin(FetchRequest asked, int allowedBytes) {
        Attempt attempt = new Attempt(allowedBytes);
        synchronized (lock) {
            if (isUnwanted) {
                return;
            }
            current = attempt;
        }
        try {
            attempt.begin(asked);
        } catch (FaultException e) {
            fail(outcomes.of(e.fault()));
        }
    }

    @Override
    public CompletableFuture<@Nullable FetchResponse> read(int allowedBytes) {
        Attempt attempt;
        synchronized (lock) {
            isAsked = true;
            attempt = current;
        }
        if (attempt != null) {
            attempt.ask();
        } else if (!answer.isDone()) {
            // The call has not begun, or was cancelled by rest().
            begin(
                    request.toBuilder()
                            .setMaxWaitMillis(0)
                            .setMaxBytes(Math.min(maxBytes, allowedBytes))
                            .build(),
                    allowedBytes);
        }
        return answer;
    }

    @Override
    public boolean isRemote() {
        return announcedBytes > 0;
    }

    @Override
    public int remoteBytes() {
        synchronized (lock) {
            return current == null ? 0 : announcedBytes;
        }
    }

    @Override
    public long availableBytes() {
        return announcedBytes;
    }

    @Override
    public void rest() {
        Attempt attempt;
        synchronized (lock) {
            if (isAsked) {
                return;
            }
            isResting = true;
            attempt = current;
            current = null;
        }
        if (attempt != null) {
            attempt.drop("the fetch is deferred");
        }
    }

    @Override
    public void cutShort() {
        if (!isReadable.get()) {
            abandon();
            becomeReadable();
        }
    }

    @Override
    public void abandon() {
        Attempt attempt;
        synchronized (lock) {
            isUnwanted = true;
            attempt = current;
            current = null;
        }
        answer.complete(FetchResponse.getDefaultInstance());
        if (attempt != null) {
            attempt.drop("the fetch was cancelled");
        }
    }

    private void becomeReadable() {
        Runnable callback = onReadable;
        if (callback != null && isReadable.compareAndSet(false, true)) {
            callback.run();
        }
    }

    /** The fields and error messages of a response come in addition to its batches. */
    private boolean fits(int responseBytes, int batchBytes) {
        return responseBytes - Admission.SMALL_BYTES - RESULT_BYTES * request.getPartsCount() <= batchBytes;
    }

    private boolean isResting() {
        synchronized (lock) {
            return isResting;
        }
    }

    private boolean isAsked() {
        synchronized (lock) {
            return isAsked;
        }
    }

    private void fail(ErrorDetail error) {
        traffic.failed();
        FetchResponse.Builder response = FetchResponse.newBuilder();
        for (int part = 0; part < request.getPartsCount(); part++) {
            response.addResults(FetchResult.newBuilder().setPart(part).setError(error));
        }
        answer.complete(response.build());
        becomeReadable();
    }

    private static FetchResponse plain(FetchResponse response) {
        if (response.getResultsList().stream()
                .noneMatch(result -> result.getError().hasLeader())) {
            return response;
        }
        FetchResponse.Builder plain = response.toBuilder();
        plain.getResultsBuilderList().forEach(result -> {
            if (result.hasError()) {
                result.setError(Outcomes.withoutLeader(result.getError()));
            }
        });
        return plain.build();
    }

    /** One call. The fields of the reading store whether its answer is still needed. */
    private final class Attempt extends ClientCall.Listener<FetchResponse> {
        private final int allowedBytes;
        private volatile boolean isDropped;
        private volatile @Nullable ClientCall<FetchRequest, FetchResponse> call;

        private Attempt(int allowedBytes) {
            this.allowedBytes = allowedBytes;
        }

        private void begin(FetchRequest asked) {
            ClientCall<FetchRequest, FetchResponse> opened = forwarding.newRead(
                    broker, isAsked(), FetchServiceGrpc.getFetchMethod(), Origin.with(origin, CallOptions.DEFAULT));
            opened.start(this, new Metadata());
            opened.sendMessage(asked);
            opened.halfClose();
            traffic.requestSent(asked);
            call = opened;
            // A drop or a read in the meantime found no call.
            if (isDropped) {
                drop("the fetch was cancelled");
            } else if (isAsked()) {
                opened.request(1);
            }
        }

        private void ask() {
            ClientCall<FetchRequest, FetchResponse> open = call;
            if (open != null) {
                open.request(1);
            }
        }

        private void drop(String why) {
            isDropped = true;
            ClientCall<FetchRequest, FetchResponse> open = call;
            if (open != null) {
                open.cancel(why, null);
            }
        }

        @Override
        public void onHeaders(Metadata headers) {
            Integer announced = Ints.tryParse(Objects.toString(headers.get(RESPONSE_BYTES), ""));
            if (announced != null && !fits(announced, allowedBytes)) {
                // A leader returns the first batch whatever its size.
                drop("the response exceeds its memory");
                answer.completeExceptionally(new TooLargeException(announced));
            } else if (!isDropped) {
                announcedBytes = announced == null ? maxBytes : announced;
                becomeReadable();
            }
        }

        @Override
        public void onMessage(FetchResponse response) {
            traffic.responseReceived(response);
            if (fits(response.getSerializedSize(), maxBytes)) {
                backlogs.answered(request, response);
            }
            answer.complete(plain(rotation.revert(response)));
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (!isDropped && !answer.isDone()) {
                fail(outcomes.failed(broker, status, trailers, false));
            }
        }
    }
}
