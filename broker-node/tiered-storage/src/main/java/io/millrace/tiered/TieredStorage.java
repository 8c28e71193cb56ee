package io.millrace.tiered;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Change;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.ManageBackupRequest.Action;
import io.millrace.protocol.Faults;
import io.millrace.tiered.admin.BackupMessages;
import io.millrace.tiered.admin.StoreInspection;
import io.millrace.tiered.backup.BackupCommands;
import io.millrace.tiered.backup.StoreRegistration;
import io.millrace.tiered.read.ClusterOffloads;
import io.millrace.tiered.repository.Repositories;
import io.millrace.tiered.restore.RestoreRequest;
import io.millrace.tiered.restore.Restores;
import io.millrace.tiered.restore.Verifications;
import io.millrace.v1.BackupStatus;
import io.millrace.v1.OffloadStatus;
import io.millrace.v1.RestoreStatus;
import io.millrace.v1.RestoreSummary;
import java.time.Instant;
import java.util.Locale;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Backups as front ends use them, on any broker. Each method checks the caller's rights, and changes are audited. Thread
 * safe; calls block, and fail with a {@link io.millrace.error.FaultException}.
 */
public final class TieredStorage {
    private final @Nullable Parts parts;
    private final ClusterOffloads offloads;

    /** What a broker with an object store has. */
    public record Parts(
            Repositories repositories,
            StoreRegistration registration,
            BackupCommands commands,
            Restores restores,
            Verifications verifications) {}

    /** @param parts null: the broker has no object store */
    public TieredStorage(ClusterOffloads offloads, @Nullable Parts parts) {
        this.offloads = offloads;
        this.parts = parts;
    }

    private Parts parts() {
        if (parts == null) {
            throw Faults.failed(
                    ErrorCode.INVALID_CONFIG,
                    Repositories.RESOURCE,
                    "This broker has no object store. Set object-store.url on all brokers, and restart them.");
        }
        return parts;
    }

    public BackupStatus status(Caller caller) {
        caller.require(Operation.MONITOR, Resource.CLUSTER);
        OffloadStatus offload = parts == null ? offloads.status() : offloads.statusWithTopics();
        BackupStatus.Builder status = parts == null
                ? BackupStatus.newBuilder().setError(offloads.needForStore(offload))
                : BackupMessages.status(parts.commands().status());
        restoreProgress(caller).ifPresent(status::setRestore);
        return status.setOffload(offload).build();
    }

    /** Takes a restore point that has every change before the call. */
    public BackupStatus create(Caller caller) {
        return run(caller, Action.CREATE);
    }

    /** Takes a restore point without erased records, and deletes everything before it that no lock keeps. */
    public BackupStatus prune(Caller caller) {
        return run(caller, Action.PRUNE);
    }

    /** Continues in a new repository, to which the next backups copy the data. That lifts a fence. */
    public BackupStatus init(Caller caller) {
        return run(caller, Action.INIT);
    }

    private BackupStatus run(Caller caller, Action action) {
        BackupStatus.Builder status = change(caller, action.name().toLowerCase(Locale.ROOT))
                .get(() -> {
                    parts().registration().register(); // the periodic registration may not have run yet
                    return BackupMessages.status(parts().commands().run(action))
                            .setOffload(offloads.statusWithTopics());
                });
        restoreProgress(caller).ifPresent(status::setRestore);
        return status.build();
    }

    /** Returns what lists and tests the object store. */
    public StoreInspection inspection(Caller caller) {
        requireAdministrator(caller);
        return new StoreInspection(parts().repositories());
    }

    /** See {@link Verifications#verify}. */
    public RestoreSummary verify(
            Caller caller, String repository, @Nullable Instant at, Verifications.Listener listener) {
        requireAdministrator(caller);
        long written = parts().commands().status().getNewest().getNumber();
        return parts().verifications().verify(repository, at, written, listener);
    }

    /** See {@link Restores#plan}. */
    public RestoreSummary planRestore(Caller caller, RestoreRequest request) {
        requireAdministrator(caller);
        return parts().restores().plan(request);
    }

    /** See {@link Restores#start}. */
    public RestoreSummary startRestore(Caller caller, RestoreRequest request) {
        return change(caller, "restore " + request.options())
                .get(() -> parts().restores().start(request));
    }

    public void cancelRestore(Caller caller) {
        change(caller, "cancel").run(() -> parts().restores().cancel());
    }

    /** Returns the state of the latest restore, by this broker's metadata; empty if there was none. */
    public Optional<RestoreStatus> restoreProgress(Caller caller) {
        caller.require(Operation.MONITOR, Resource.CLUSTER);
        return parts == null ? Optional.empty() : parts.restores().progress();
    }

    private static Change change(Caller caller, String command) {
        return caller.administer(Operation.ALTER, Resource.CLUSTER, false).with("backup " + command);
    }

    private static void requireAdministrator(Caller caller) {
        var _ = caller.administer(Operation.DESCRIBE, Resource.CLUSTER, false);
    }
}
