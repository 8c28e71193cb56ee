package io.millrace.broker.rpc.admin;

import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Gate;
import io.millrace.broker.rpc.call.Unary;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.tiered.TieredStorage;
import io.millrace.tiered.repository.Repositories;
import io.millrace.tiered.repository.StoreFaults;
import io.millrace.tiered.restore.RestoreRequest;
import io.millrace.v1.RestoreBackupRequest;
import io.millrace.v1.RestoreBackupResponse;
import io.millrace.v1.RestoreStatus;
import io.millrace.v1.RestoreSummary;
import io.millrace.v1.VerifyBackupRequest;
import io.millrace.v1.VerifyBackupResponse;
import java.time.Instant;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Executes calls that restore or verify a backup. Each occupies a thread of the pool for blocking calls until it ends. */
record RestoreCalls(TieredStorage storage, Errors errors, Gate gate) {
    private static final long LOOK_MILLIS = 100;

    void run(RestoreBackupRequest wire, ServerCallStreamObserver<RestoreBackupResponse> responses) {
        responses.setOnCancelHandler(() -> {}); // responses to a cancelled call are then dropped
        try {
            Caller caller = Callers.current();
            RestoreRequest request = request(caller, wire);
            RestoreSummary plan =
                    wire.getDryRun() ? storage.planRestore(caller, request) : storage.startRestore(caller, request);
            responses.onNext(RestoreBackupResponse.newBuilder().setPlan(plan).build());
            if (!wire.getDryRun()) {
                follow(caller, responses);
            }
            responses.onCompleted();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            responses.onError(errors.exception(stopping()));
        } catch (RuntimeException e) {
            responses.onError(errors.exception(e));
        }
    }

    void verify(VerifyBackupRequest wire, ServerCallStreamObserver<VerifyBackupResponse> responses) {
        responses.setOnCancelHandler(() -> {});
        Unary.answer(responses, errors, () -> {
            Instant at = wire.hasAtMillis() ? Instant.ofEpochMilli(wire.getAtMillis()) : null;
            RestoreSummary result = storage.verify(
                    Callers.current(), wire.getRepository(), at, (bytes, total) -> report(responses, bytes, total));
            return VerifyBackupResponse.newBuilder().setResult(result).build();
        });
    }

    /** Sends the progress of a verification unless the client is slow, or ends the verification. */
    private void report(ServerCallStreamObserver<VerifyBackupResponse> responses, long bytes, long totalBytes) {
        if (Context.current().isCancelled()) {
            throw Faults.failed(ErrorCode.CANCELLED, Repositories.RESOURCE, "The verification was cancelled.");
        }
        if (gate.isStopping()) {
            throw StoreFaults.stopping();
        }
        if (responses.isReady()) {
            responses.onNext(VerifyBackupResponse.newBuilder()
                    .setProgress(VerifyBackupResponse.Progress.newBuilder()
                            .setCheckedBytes(bytes)
                            .setTotalBytes(totalBytes))
                    .build());
        }
    }

    private static RestoreRequest request(Caller caller, RestoreBackupRequest wire) {
        if (wire.getTopic().isEmpty() && !wire.getNewName().isEmpty()) {
            throw Faults.invalid(Repositories.RESOURCE, "The request has a new name, but no topic to restore.");
        }
        String newName = wire.getNewName().isEmpty() ? wire.getTopic() : wire.getNewName();
        return new RestoreRequest(
                wire.getRepository(),
                wire.hasAtMillis() ? Instant.ofEpochMilli(wire.getAtMillis()) : null,
                wire.getTopic().isEmpty()
                        ? null
                        : new RestoreRequest.OneTopic(caller.qualify(wire.getTopic()), caller.qualify(newName)),
                wire.getSkipDamaged(),
                wire.getWithErasedRecords());
    }

    /** Sends the changes of the progress. A slow client gets only the last one. */
    private void follow(Caller caller, ServerCallStreamObserver<RestoreBackupResponse> responses)
            throws InterruptedException {
        // The cancel handler of the observer would run only after the call has returned.
        CountDownLatch cancelled = new CountDownLatch(1);
        Context.current().addListener(context -> cancelled.countDown(), Runnable::run);
        RestoreStatus sent = null;
        do {
            RestoreStatus now = storage.restoreProgress(caller).orElseThrow();
            boolean hasEnded = now.getState() != RestoreStatus.State.RUNNING;
            if (hasEnded || (!now.equals(sent) && responses.isReady())) {
                responses.onNext(
                        RestoreBackupResponse.newBuilder().setProgress(now).build());
                sent = now;
            }
            if (hasEnded) {
                return;
            }
            if (gate.isStopping()) {
                throw stopping();
            }
        } while (!cancelled.await(LOOK_MILLIS, TimeUnit.MILLISECONDS));
    }

    private static RuntimeException stopping() {
        return Faults.unknown(
                ErrorCode.STOPPING, Repositories.RESOURCE, "The broker is stopping. The restore continues.");
    }
}
