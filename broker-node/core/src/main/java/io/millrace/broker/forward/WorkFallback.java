package io.millrace.broker.forward;

import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Translates a listener's Work stream for a leader of an earlier release. There, credit is a request of its own, and a
 * pull is credit that is drained after a moment. Requests wait for the Welcome, which shows the leader's release. Not
 * thread safe.
 */
final class WorkFallback {
    /** How long a pull waits for messages. */
    private static final Duration PULL_TIME = Duration.ofMillis(100);

    private static final WorkRequest DRAIN = WorkRequest.newBuilder()
            .setDrain(WorkRequest.Drain.getDefaultInstance())
            .build();

    private final Consumer<WorkRequest> leader;
    private final BiConsumer<Duration, Runnable> timer;

    /** Bounded by the unacked messages of the listener, which gets no further ones before the Welcome. */
    private final List<WorkRequest> early = new ArrayList<>();

    private boolean isWelcome;
    private boolean isNeeded;
    private long pulls;
    private boolean isPulling;

    /** The messages that the open pull still waits for. */
    private int missing;

    /** Whether a Drain is unanswered. There is one at a time, since the leader may answer several at once. */
    private boolean isDraining;

    private boolean isDrainRequested;
    private boolean isCancelled;

    WorkFallback(Consumer<WorkRequest> leader, BiConsumer<Duration, Runnable> timer) {
        this.leader = leader;
        this.timer = timer;
    }

    void send(WorkRequest request) {
        if (request.hasHello() || (isWelcome && !isNeeded)) {
            leader.accept(request);
        } else if (!isWelcome) {
            early.add(request);
        } else if (request.hasPull()) {
            pull(request.getPull());
        } else if (request.hasDrain()) {
            isDrainRequested = true;
            isCancelled |= request.getDrain().getCancel();
            drain();
        } else {
            leader.accept(request);
            if (request.getSettle().hasCredit()) {
                WorkRequest.Credit credit = request.getSettle().getCredit();
                credit(credit.getMessages(), credit.getBytes());
            }
        }
    }

    private void pull(WorkRequest.Pull pull) {
        long number = ++pulls;
        isPulling = true;
        missing = pull.getMessages();
        credit(pull.getMessages(), pull.getBytes());
        timer.accept(PULL_TIME, () -> {
            if (isPulling && number == pulls) {
                drain();
            }
        });
    }

    private void credit(int messages, long bytes) {
        leader.accept(WorkRequest.newBuilder()
                .setCredit(WorkRequest.Credit.newBuilder().setMessages(messages).setBytes(bytes))
                .build());
    }

    private void drain() {
        if (!isDraining) {
            isDraining = true;
            leader.accept(DRAIN);
        }
    }

    /** Returns what a current leader would have sent in place of a response. */
    List<WorkResponse> received(WorkResponse response) {
        if (response.hasWelcome() && !isWelcome) {
            isWelcome = true;
            isNeeded = !response.getWelcome().getSupportsListeners();
            early.forEach(this::send);
            early.clear();
        } else if (isPulling && response.hasDeliveries()) {
            missing -= response.getDeliveries().getMessagesCount();
            if (missing <= 0) {
                drain();
            }
        } else if (isNeeded && response.hasDrained()) {
            return drained(response);
        }
        return List.of(response);
    }

    private List<WorkResponse> drained(WorkResponse drained) {
        List<WorkResponse> responses = new ArrayList<>();
        if (isPulling) {
            responses.add(WorkResponse.newBuilder()
                    .setPulled(WorkResponse.Pulled.newBuilder().setReady(-1))
                    .build());
            // The leader announces nothing, so the listener has to poll.
            responses.add(WorkResponse.newBuilder()
                    .setAvailable(WorkResponse.Available.getDefaultInstance())
                    .build());
        }
        if (isDrainRequested) {
            responses.add(drained);
        }
        isPulling = false;
        isDraining = false;
        isDrainRequested = false;
        if (!isCancelled) {
            credit(0, 0); // the leader counts the worker as a consumer again
        }
        return responses;
    }
}
