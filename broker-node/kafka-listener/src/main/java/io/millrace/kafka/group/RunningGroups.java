package io.millrace.kafka.group;

import io.millrace.broker.coordinator.Coordinator;
import io.millrace.broker.coordinator.CoordinatorRuntime;
import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.coordinator.LeaderTerm;
import io.millrace.broker.coordinator.LocalShards;
import io.millrace.broker.group.ClassicGroups;
import io.millrace.broker.group.ClassicGroups.Opened;
import io.millrace.broker.group.ClassicLink;
import io.millrace.broker.name.QualifiedName;
import io.millrace.kafka.group.state.ClassicGroup;
import io.millrace.kafka.metrics.Rebalances;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Finds the Kafka groups whose home shards this broker leads, and resumes those with members when it begins to lead.
 * Owned by the coordinator's thread, on which all callbacks run.
 */
final class RunningGroups implements Coordinator {
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long OPEN_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final ClassicGroups groups;
    private final CoordinatorThread thread;
    private final CoordinatorRuntime runtime;
    private final CoordinatorThread.Timer nextCheck;
    private final Executor blocking;
    private final TargetUpdater.Services assignors;
    private final ClassicGroup.Limits limits;
    private final Rebalances rebalances;
    private final Map<QualifiedName, RunningGroup> running = new HashMap<>();

    /** Groups that are being loaded. A future has whether the group turned out not to exist. */
    private final Map<QualifiedName, CompletableFuture<Boolean>> opening = new HashMap<>();

    /** Groups whose requests wait for a change of the core. */
    private final Map<QualifiedName, CompletableFuture<Void>> suspended = new HashMap<>();

    /** Parameters: as for {@link KafkaGroupCoordinator}. */
    RunningGroups(
            ClassicGroups groups,
            CoordinatorThread thread,
            LocalShards shards,
            Executor blocking,
            Executor assignors,
            ClassicGroup.Limits limits,
            Rebalances rebalances) {
        this.groups = groups;
        this.thread = thread;
        this.blocking = blocking;
        this.assignors =
                new TargetUpdater.Services(groups.partitions(), groups.memory(), groups.shares(), assignors, blocking);
        this.limits = limits;
        this.rebalances = rebalances;
        this.nextCheck = thread.timer(this::check);
        this.runtime = new CoordinatorRuntime("Kafka consumer groups", thread, shards, this);
    }

    /** Starts to follow leadership. Any thread. */
    void start() {
        runtime.start();
    }

    /** Returns the groups that are coordinated now, by name. */
    Map<QualifiedName, RunningGroup> all() {
        return running;
    }

    /** Resumes all groups with members, so that the sessions of members that have died expire. */
    @Override
    public CompletableFuture<?> load(LeaderTerm term) {
        return CompletableFuture.supplyAsync(() -> groups.withMembers(term.shard()), blocking)
                .thenComposeAsync(this::resume, thread::run);
    }

    private CompletableFuture<Void> resume(List<QualifiedName> names) {
        return CompletableFuture.allOf(names.stream()
                .map(name -> with(name, false, group -> CompletableFuture.completedFuture(true)))
                .toArray(CompletableFuture<?>[]::new));
    }

    @Override
    public CompletableFuture<?> reload(LeaderTerm term) {
        endOutdated();
        return load(term);
    }

    @Override
    public void unload(LeaderTerm term) {
        endOutdated();
    }

    private void endOutdated() {
        running.values().stream()
                .filter(group -> !group.opened.tenure().isCurrent())
                .toList()
                .forEach(this::end);
    }

    /**
     * Unloads idle groups, and removes members that have lost their rights. Repeats while groups are loaded. A term
     * also ends without an election, when its replica is quarantined.
     */
    private void check() {
        if (!running.isEmpty()) {
            nextCheck.schedule(CHECK_NANOS);
        }
        for (RunningGroup one : List.copyOf(running.values())) {
            if (!one.opened.tenure().isCurrent() || one.isIdle() || (one.writes.isRefused() && !one.isValid())) {
                end(one);
            } else {
                one.removeRevoked();
                one.removeSilent();
                one.repairStored();
                one.targets.update();
            }
        }
    }

    private void end(RunningGroup group) {
        running.remove(group.opened.name(), group);
        group.close();
    }

    /**
     * Passes a group to an event, once the group is loaded and is not suspended.
     *
     * @param create whether to create the group if it does not exist; otherwise the event then receives null
     */
    <T> CompletableFuture<T> with(
            QualifiedName name, boolean create, Function<@Nullable RunningGroup, CompletableFuture<T>> event) {
        CompletableFuture<Void> change = suspended.get(name);
        if (change != null) {
            return change.thenCompose(ended -> with(name, create, event));
        }
        RunningGroup known = valid(name);
        if (known != null) {
            return event.apply(known);
        }
        CompletableFuture<Boolean> already = opening.get(name);
        if (already != null) {
            return already.thenCompose(
                    isMissing -> isMissing && !create ? event.apply(null) : with(name, create, event));
        }
        return open(name, create, event);
    }

    /** Returns a group that is loaded; null: it is not. */
    @Nullable
    RunningGroup valid(QualifiedName name) {
        RunningGroup known = running.get(name);
        if (known != null && !known.isValid()) {
            end(known);
            return null;
        }
        return known;
    }

    private <T> CompletableFuture<T> open(
            QualifiedName name, boolean create, Function<@Nullable RunningGroup, CompletableFuture<T>> event) {
        CompletableFuture<Boolean> others = new CompletableFuture<>();
        opening.put(name, others);
        CompletableFuture<@Nullable Opened> loaded = new CompletableFuture<>();
        CompletableFuture<T> answer = loaded.thenCompose(opened -> event.apply(opened == null ? null : run(opened)));
        thread.offload(blocking, () -> groups.open(name, create, thread.deadline(OPEN_NANOS)), (opened, failure) -> {
            opening.remove(name);
            // The first event precedes those that waited, so a new group is in use before it can expire.
            if (failure != null) {
                loaded.completeExceptionally(failure);
                others.completeExceptionally(failure);
            } else {
                loaded.complete(opened);
                others.complete(opened == null);
            }
        });
        return answer;
    }

    /** See {@link ClassicLink.Coordinator#suspend}. */
    CompletableFuture<Void> suspend(QualifiedName name, CompletableFuture<Void> resumed) {
        CompletableFuture<?> before = suspended.containsKey(name) ? suspended.get(name) : opening.get(name);
        if (before != null) {
            return before.handle((value, failure) -> true).thenCompose(ended -> suspend(name, resumed));
        }
        CompletableFuture<Void> ended = new CompletableFuture<>();
        suspended.put(name, ended);
        thread.whenComplete(resumed, (nothing, failure) -> {
            suspended.remove(name);
            ended.complete(null);
            var _ = valid(name); // ends the waiting requests of a deleted group
        });
        RunningGroup known = running.get(name);
        return known == null ? CompletableFuture.completedFuture(null) : known.drained();
    }

    private RunningGroup run(Opened opened) {
        if (!opened.tenure().term().equals(runtime.term(opened.home()))
                || opened.tenure().wasFenced()) {
            throw RunningGroup.moved(opened.name());
        }
        CommitQueue commits = new CommitQueue(
                thread,
                blocking,
                (generation, positions) -> groups.store(opened, generation, positions, thread.deadline(OPEN_NANOS)));
        RunningGroup group =
                new RunningGroup(opened, limits, commits, groups.memory().open(), thread, assignors, rebalances);
        running.put(opened.name(), group);
        nextCheck.schedule(CHECK_NANOS);
        return group;
    }
}
