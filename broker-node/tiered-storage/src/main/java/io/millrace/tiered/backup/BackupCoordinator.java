package io.millrace.tiered.backup;

import com.google.common.collect.Comparators;
import io.millrace.broker.controller.ControllerRuntime;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.replica.MetadataLeadership;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.broker.periodic.PeriodicTasks;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.BackupStatus;
import io.millrace.internal.v1.ManageBackupRequest;
import io.millrace.internal.v1.ManageBackupResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.protocol.Faults;
import io.millrace.tiered.repository.Repositories;
import io.millrace.tiered.repository.StoreFaults;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Runs backups, garbage collection and the commands of administrators while this broker leads the metadata. Backups have
 * one thread, and garbage collection has another, so that it never delays a restore point. Thread safe.
 */
public final class BackupCoordinator implements AutoCloseable {
    private static final Duration TICK = Duration.ofMillis(250);
    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final int MAX_ACTIONS = 16;

    private final BackupServices services;
    private final ControllerRuntime<BackupLeader> runtime;
    private final Executor backupThread;
    private final Executor cleanupThread;

    public BackupCoordinator(
            BackupServices services, MetadataLeadership leadership, Executor backupThread, Executor cleanupThread) {
        this.services = services;
        this.runtime = new ControllerRuntime<>(leadership, term -> new BackupLeader(services, term));
        this.backupThread = backupThread;
        this.cleanupThread = cleanupThread;
        services.router()
                .handlers()
                .registerNested(PeerServiceGrpc.getManageBackupMethod(), (request, deadline) -> manage(request));
    }

    /** Starts the periodic work. */
    public void start(PeriodicTasks tasks) {
        Duration tick = Comparators.min(TICK, services.interval());
        tasks.everyOn(backupThread, "backups", Duration.ZERO, tick, runtime.task(BackupLeader::backUpIfDue));
        tasks.everyOn(cleanupThread, "backup-cleanup", Duration.ZERO, tick, runtime.task(BackupLeader::cleanUpIfDue));
        tasks.everyOn(
                cleanupThread, "backup-verification", Duration.ZERO, tick, runtime.task(BackupLeader::verifyIfDue));
        tasks.every("backup-dependencies", Duration.ZERO, tick, runtime.task(BackupLeader::findDependenciesIfDue));
        tasks.every("backup-fencing", CloneNotice.CHECK_INTERVAL, runtime.task(BackupLeader::checkOwnership));
    }

    /** Returns the status without a call; null: this broker does not lead the metadata. */
    public @Nullable BackupStatus localStatus() {
        return runtime.current().map(BackupLeader::status).orElse(null);
    }

    private ManageBackupResponse manage(ManageBackupRequest request) {
        BackupLeader now = runtime.require();
        try {
            action(now, request).get(POLL_NANOS, TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return ManageBackupResponse.newBuilder().setStatus(now.status()).build();
        } catch (ExecutionException e) {
            now.term().check();
            Fault fault = StoreFaults.of(e);
            return ManageBackupResponse.newBuilder()
                    .setFailure(new FaultCodec(services.router().self()).encode(fault))
                    .build();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw StoreFaults.stopping();
        } catch (RejectedExecutionException e) {
            throw StoreFaults.stopping();
        }
        return ManageBackupResponse.newBuilder()
                .setDone(true)
                .setStatus(now.status())
                .build();
    }

    /** Returns the action that a request names, and starts it if it is new. */
    private synchronized CompletableFuture<?> action(BackupLeader now, ManageBackupRequest request) {
        if (request.getAction() == ManageBackupRequest.Action.DESCRIBE) {
            return now.known();
        }
        Map<UUID, CompletableFuture<?>> actions = now.actions();
        UUID id = IdBytes.requested(request.getId());
        CompletableFuture<?> action = actions.get(id);
        if (action != null) {
            return action;
        }
        if (actions.size() == MAX_ACTIONS) {
            actions.remove(actions.entrySet().stream()
                    .filter(entry -> entry.getValue().isDone())
                    .findFirst()
                    .orElseThrow(() -> Faults.failed(
                            ErrorCode.OVERLOADED,
                            Repositories.RESOURCE,
                            MAX_ACTIONS + " backup commands are running. Try again when they have ended."))
                    .getKey());
        }
        action = switch (request.getAction()) {
            case CREATE -> CompletableFuture.supplyAsync(now::create, backupThread);
            case INIT -> CompletableFuture.runAsync(() -> now.init(id), backupThread);
            case PRUNE ->
                CompletableFuture.runAsync(
                        () -> now.prune(
                                () -> await(now.term(), CompletableFuture.supplyAsync(now::create, backupThread))),
                        cleanupThread);
            case DESCRIBE, UNRECOGNIZED -> throw Faults.invalid(Repositories.RESOURCE, "Unknown backup command.");
        };
        actions.put(id, action);
        return action;
    }

    /** Waits for work of another thread, unless the term ends. That thread may have stopped without running it. */
    private static <T> T await(MetadataTerm term, CompletableFuture<T> work) {
        while (true) {
            term.check();
            try {
                return work.get(POLL_NANOS, TimeUnit.NANOSECONDS);
            } catch (TimeoutException e) {
                // The loop checks the term again.
            } catch (ExecutionException e) {
                throw new FaultException(StoreFaults.of(e), e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw StoreFaults.stopping();
            }
        }
    }

    /** Ends the running work after its present request. */
    @Override
    public void close() {
        runtime.close();
    }
}
