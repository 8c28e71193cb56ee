package io.millrace.tiered.backup;

import com.google.common.collect.Comparators;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.replica.MetadataReplica;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.internal.v1.BackupStatus;
import io.millrace.internal.v1.ManageBackupRequest;
import io.millrace.internal.v1.ManageBackupResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.tiered.repository.Repositories;
import io.millrace.tiered.repository.StoreFaults;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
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
    private final Supplier<@Nullable MetadataReplica> metadata;
    private final ScheduledExecutorService backupThread;
    private final ScheduledExecutorService cleanupThread;

    /** The recent commands of administrators in the leader's term, oldest first. */
    @GuardedBy("this")
    private final Map<UUID, CompletableFuture<?>> actions = new LinkedHashMap<>();

    @GuardedBy("this")
    private @Nullable BackupLeader leader;

    @GuardedBy("this")
    private boolean isClosed;

    /** @param metadata returns this broker's replica; null: it has none */
    public BackupCoordinator(
            BackupServices services,
            Supplier<@Nullable MetadataReplica> metadata,
            ScheduledExecutorService backupThread,
            ScheduledExecutorService cleanupThread) {
        this.services = services;
        this.metadata = metadata;
        this.backupThread = backupThread;
        this.cleanupThread = cleanupThread;
        services.leaders()
                .handlers()
                .register(PeerServiceGrpc.getManageBackupMethod(), (request, deadline) -> manage(request));
    }

    /** Starts the periodic work. */
    public void start() {
        every(backupThread, BackupLeader::backUpIfDue);
        every(cleanupThread, BackupLeader::cleanUpIfDue);
    }

    private void every(ScheduledExecutorService thread, Consumer<BackupLeader> work) {
        long millis = Comparators.min(TICK, services.interval()).toMillis();
        var unused = thread.scheduleWithFixedDelay(
                () -> {
                    BackupLeader now = leader();
                    if (now != null) {
                        work.accept(now);
                    }
                },
                0,
                millis,
                TimeUnit.MILLISECONDS);
    }

    /** Returns null unless this broker leads the metadata. */
    private synchronized @Nullable BackupLeader leader() {
        if (leader != null && !leader.term().isCurrent()) {
            leader.term().end();
            leader = null;
            actions.clear();
        }
        MetadataReplica replica = metadata.get();
        if (leader == null
                && !isClosed
                && replica != null
                && replica.leadership().leading()) {
            leader = new BackupLeader(services, new MetadataTerm(replica));
        }
        return leader;
    }

    /** Returns the status without a call; null: this broker does not lead the metadata. */
    public @Nullable BackupStatus localStatus() {
        BackupLeader now = leader();
        return now == null ? null : now.status();
    }

    private ManageBackupResponse manage(ManageBackupRequest request) {
        BackupLeader now = leader();
        if (now == null) {
            throw Faults.failed(ErrorCode.NOT_LEADER, "shard/0", "This broker does not lead the metadata.");
        }
        try {
            action(now, request).get(POLL_NANOS, TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return ManageBackupResponse.newBuilder().setStatus(now.status()).build();
        } catch (ExecutionException e) {
            now.term().check();
            Fault fault = StoreFaults.of(e);
            return ManageBackupResponse.newBuilder()
                    .setFailure(new FaultCodec(services.leaders().self()).encode(fault))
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
                                () -> now.term().await(CompletableFuture.supplyAsync(now::create, backupThread))),
                        cleanupThread);
            case DESCRIBE, UNRECOGNIZED -> throw Faults.invalid(Repositories.RESOURCE, "Unknown backup command.");
        };
        actions.put(id, action);
        return action;
    }

    /** Ends the running work after its present request. */
    @Override
    public synchronized void close() {
        isClosed = true;
        if (leader != null) {
            leader.term().end();
        }
    }
}
