package io.millrace.kafka.group;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.group.ClassicGroups.Opened;
import io.millrace.broker.group.ClassicLink;
import io.millrace.broker.group.GroupMemory;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.state.Action;
import io.millrace.kafka.group.state.ClassicGroup;
import io.millrace.kafka.group.state.Snapshot;
import io.millrace.kafka.metrics.Rebalances;
import io.millrace.kafka.security.ConnectionLogin;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A group that this broker coordinates, in one term of its home shard. It executes the actions of its
 * {@link ClassicGroup}. Owned by the coordinator's thread.
 */
final class RunningGroup {
    private static final Logger LOG = LoggerFactory.getLogger(RunningGroup.class);

    /** The heap for a group without members, and without its name. */
    private static final int GROUP_BYTES = 1536;

    final Opened opened;
    final ClassicGroup state;
    final CommitQueue commits;
    final MemberWrites writes;
    private final GroupMemory.Account memory;
    private final CoordinatorThread thread;
    private final CoordinatorThread.Timer nextTick;
    private final Rebalances rebalances;
    private final Map<Long, CompletableFuture<Action.Joined>> joins = new HashMap<>();
    private final Map<Long, CompletableFuture<Action.Synced>> syncs = new HashMap<>();

    /** The logins with which members were heard here, by member id; without those of clients without a user. */
    private final Map<String, ConnectionLogin> logins = new HashMap<>();

    private long requests;

    private boolean isClosed;

    /** When the current rebalance began; null: there is none. */
    private @Nullable Long rebalancingSince;

    /** When the last rebalance ended, or when the group was loaded. */
    private long stableSince;

    RunningGroup(
            Opened opened,
            ClassicGroup.Limits limits,
            CommitQueue commits,
            GroupMemory.Account memory,
            CoordinatorThread thread,
            Rebalances rebalances) {
        this.rebalances = rebalances;
        this.opened = opened;
        this.commits = commits;
        this.thread = thread;
        this.nextTick = thread.timer(this::tick);
        this.state = new ClassicGroup(MembersCodec.decode(opened.members()), limits, thread.nanos());
        this.writes = new MemberWrites(opened, thread);
        this.memory = memory;
        this.stableSince = thread.nanos();
        perform(List.of());
    }

    /** Returns an estimate of the heap that a group without members occupies. */
    static long heapBytes(String name) {
        return GROUP_BYTES + 2L * name.length();
    }

    /** Whether this broker still coordinates the group, and the group was not deleted. */
    boolean isValid() {
        return !isClosed && opened.term().isCurrent() && opened.isCurrent();
    }

    /** Whether nothing is left to coordinate, and the stored state says so too. */
    boolean isIdle() {
        return state.isIdle()
                && joins.isEmpty()
                && syncs.isEmpty()
                && commits.isEmpty()
                && writes.isEmpty()
                && !writes.isOutdated();
    }

    /** Stores again that the group is empty, if that has failed. Otherwise its last members would return. */
    void repairStored() {
        if (state.isIdle() && writes.isEmpty() && writes.isOutdated()) {
            var unused = writes.add(state.snapshot());
        }
    }

    /** Returns a future that completes when the writes that are in progress have ended. */
    CompletableFuture<Void> drained() {
        return writes.last().thenCompose(error -> commits.drained());
    }

    /** Returns a supplier of the current members, which any thread may call. It parses their assignments. */
    Supplier<ClassicLink.@Nullable Members> members() {
        Snapshot snapshot = state.snapshot();
        boolean isRebalancing =
                state.state() == ClassicGroup.State.PREPARING || state.state() == ClassicGroup.State.COMPLETING;
        boolean isIdle = state.isIdle();
        long stableNanos = thread.nanos() - stableSince;
        Map<String, Long> heard = state.heard(thread.nanos());
        return () -> new ClassicLink.Members(
                snapshot.generation(), MembersCodec.message(snapshot), isRebalancing, isIdle, stableNanos, heard);
    }

    /** See {@link ClassicGroup#reset}. */
    void reset(long epoch) {
        perform(state.reset((int) Math.min(Integer.MAX_VALUE - 1, epoch), thread.nanos()));
    }

    /** @param event receives the number of the request */
    CompletableFuture<Action.Joined> join(Function<Long, List<Action>> event) {
        return request(joins, event);
    }

    /** @param event receives the number of the request */
    CompletableFuture<Action.Synced> sync(Function<Long, List<Action>> event) {
        return request(syncs, event);
    }

    private <T> CompletableFuture<T> request(
            Map<Long, CompletableFuture<T>> unanswered, Function<Long, List<Action>> event) {
        long request = ++requests;
        CompletableFuture<T> answer = new CompletableFuture<>();
        unanswered.put(request, answer);
        perform(event.apply(request));
        return answer;
    }

    /** Notes the login of a member, which ends the membership with it. */
    void heard(String member, ConnectionLogin login) {
        if (!login.caller().user().isEmpty()) {
            logins.put(member, login);
        }
    }

    /**
     * Removes the members whose logins were revoked, or whose users may not read in the group any more. If a login has
     * only expired, the member has its session timeout to log in again.
     */
    void removeRevoked() {
        if (logins.isEmpty()) {
            return;
        }
        logins.keySet().retainAll(state.heard(thread.nanos()).keySet());
        boolean isChanged = false;
        for (Map.Entry<String, ConnectionLogin> one : Map.copyOf(logins).entrySet()) {
            ConnectionLogin login = one.getValue();
            if (login.isRevoked()
                    || !login.caller()
                            .mayOrReport(
                                    Operation.READ, Resource.group(opened.name().name()))) {
                LOG.info(
                        "Removing member {} from group {}: user {} is no longer authorized to read from the group",
                        one.getKey(),
                        opened.name(),
                        login.caller().user());
                logins.remove(one.getKey());
                isChanged |= state.leave(one.getKey(), "", thread.nanos()) == KafkaError.NONE;
            }
        }
        if (isChanged) {
            tick();
        }
    }

    /** Removes silent members before their sessions end, if the broker has no memory for new ones. */
    void removeSilent() {
        long maxNanos = memory.maxSessionNanos();
        if (maxNanos != Long.MAX_VALUE) {
            perform(state.removeSilent(maxNanos, thread.nanos()));
        }
    }

    void tick() {
        perform(state.tick(thread.nanos()));
    }

    private void perform(List<Action> actions) {
        for (Action action : actions) {
            if (action instanceof Action.Joined joined) {
                CompletableFuture<Action.Joined> answer = joins.remove(joined.request());
                if (answer != null) {
                    answer.complete(joined);
                }
            } else if (action instanceof Action.Synced synced) {
                CompletableFuture<Action.Synced> answer = syncs.remove(synced.request());
                if (answer != null) {
                    answer.complete(synced);
                }
            } else if (action instanceof Action.Store store) {
                long number = store.number();
                var unused = writes.add(store.snapshot()).thenAccept(error -> stored(number, error));
            }
        }
        memory.settle(isClosed ? 0 : heapBytes(opened.name().name()) + state.heapBytes());
        measure();
        schedule();
    }

    /** Notes when a rebalance begins and ends. */
    private void measure() {
        Long since = rebalancingSince;
        if (state.state() == ClassicGroup.State.PREPARING && since == null) {
            rebalancingSince = thread.nanos();
        } else if (state.state() == ClassicGroup.State.STABLE && since != null) {
            rebalances.completed(thread.nanos() - since);
            stableSince = thread.nanos();
            rebalancingSince = null;
        } else if (state.state() == ClassicGroup.State.EMPTY) {
            rebalancingSince = null;
        }
    }

    private void stored(long number, short error) {
        if (!isClosed) {
            perform(state.stored(number, error, thread.nanos()));
        }
    }

    private void schedule() {
        long next = state.wakeAt();
        if (next == Long.MAX_VALUE || isClosed) {
            nextTick.cancel();
        } else {
            nextTick.reschedule(next - thread.nanos());
        }
    }

    /** Ends coordination here. Waiting clients look for the next coordinator. */
    void close() {
        isClosed = true;
        memory.settle(0);
        schedule();
        joins.values().forEach(one -> one.completeExceptionally(moved(opened.name())));
        syncs.values().forEach(one -> one.completeExceptionally(moved(opened.name())));
        joins.clear();
        syncs.clear();
    }

    static FaultException moved(QualifiedName group) {
        return Faults.failed(
                ErrorCode.NOT_LEADER, GroupName.resource(group), "This broker is no longer the group's coordinator.");
    }
}
