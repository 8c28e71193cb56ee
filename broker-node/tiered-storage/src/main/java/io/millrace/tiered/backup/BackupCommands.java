package io.millrace.tiered.backup;

import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.BackupStatus;
import io.millrace.internal.v1.ManageBackupRequest;
import io.millrace.internal.v1.ManageBackupRequest.Action;
import io.millrace.internal.v1.ManageBackupResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.protocol.Faults;
import io.millrace.tiered.repository.Repositories;
import java.time.Duration;
import java.util.UUID;

/** Sends the commands of administrators to the {@link BackupCoordinator}, from any broker. Thread safe; calls block. */
public record BackupCommands(BackupServices services) {
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration MAX_WAIT = Duration.ofHours(1);

    /** Returns the status. If the leader of the metadata cannot have one, it contains the reason. */
    public BackupStatus status() {
        Repositories repositories = services.repositories();
        Fault disagreement = repositories.disagreement(repositories.image().get());
        try {
            return call(ManageBackupRequest.getDefaultInstance()).getStatus();
        } catch (FaultException e) {
            if (disagreement == null) {
                throw e;
            }
            return BackupStatus.newBuilder()
                    .setState(BackupStatus.State.WAITING)
                    .setUrl(repositories.url())
                    .setError(disagreement.message())
                    .build();
        }
    }

    /** Runs a command, and returns the status after it. A new leader of the metadata repeats the command. */
    public BackupStatus run(Action action) {
        Fault disagreement = services.repositories()
                .disagreement(services.repositories().image().get());
        if (disagreement != null) {
            throw disagreement.asException();
        }
        ManageBackupRequest request = ManageBackupRequest.newBuilder()
                .setAction(action)
                .setId(IdBytes.of(
                        new UUID(services.random().nextLong(), services.random().nextLong())))
                .build();
        long deadline = services.now() + MAX_WAIT.toNanos();
        do {
            ManageBackupResponse response = call(request);
            if (response.hasFailure()) {
                throw FaultCodec.decode(response.getFailure()).asException();
            }
            if (response.getDone()) {
                return response.getStatus();
            }
        } while (services.now() - deadline < 0);
        throw Faults.unknown(
                ErrorCode.UNKNOWN_OUTCOME,
                Repositories.RESOURCE,
                "Timed out waiting for the backup command, which continues. See: millrace backup status");
    }

    private ManageBackupResponse call(ManageBackupRequest request) {
        Router router = services.router();
        return router.call(
                CallTarget.METADATA,
                CallPolicy.FAILOVER,
                PeerServiceGrpc.getManageBackupMethod(),
                request,
                router.deadline(CALL_TIMEOUT));
    }
}
