package io.millrace.tiered.backup;

import io.millrace.broker.controller.ControllerRuntime;
import io.millrace.broker.metadata.replica.MetadataLeadership;
import io.millrace.objects.format.Manifest;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The tasks that {@link BackupCoordinator} gives to the {@link BackupLeader}, for a model that decides when they run.
 */
public final class LeaderTasks {
    private final ControllerRuntime<BackupLeader> runtime;

    public LeaderTasks(BackupServices services, MetadataLeadership leadership) {
        runtime = new ControllerRuntime<>(leadership, term -> new BackupLeader(services, term));
    }

    public void backUpIfDue() {
        runtime.require().backUpIfDue();
    }

    public void cleanUpIfDue() {
        runtime.require().cleanUpIfDue();
    }

    public void checkOwnership() {
        runtime.require().checkOwnership();
    }

    public Manifest create() {
        return runtime.require().create();
    }

    public void init(UUID repository) {
        runtime.require().init(repository);
    }

    public void prune(Function<Supplier<Manifest>, Manifest> onBackupThread) {
        BackupLeader leader = runtime.require();
        leader.prune(() -> onBackupThread.apply(leader::create));
    }

    /** Returns the error in the status, or an empty text. */
    public String error() {
        return runtime.current().map(leader -> leader.status().getError()).orElse("");
    }
}
