package io.millrace.kafka.group;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.group.ClassicGroups.Opened;
import io.millrace.broker.group.ClassicLink;
import io.millrace.broker.group.GroupMemory;
import io.millrace.broker.group.GroupSetting;
import io.millrace.broker.group.ShareGroups;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.state.Action;
import io.millrace.kafka.group.state.ClassicGroup;
import io.millrace.kafka.group.state.ConsumerGroup;
import io.millrace.kafka.group.state.ConsumerHeartbeat;
import io.millrace.kafka.group.state.ConsumerMember;
import io.millrace.kafka.group.state.ConsumerSnapshot;
import io.millrace.kafka.group.state.Join;
import io.millrace.kafka.group.state.KafkaGroup;
import io.millrace.kafka.group.state.Migration;
import io.millrace.kafka.group.state.Snapshot;
import io.millrace.kafka.group.state.StoredGroup;
import io.millrace.kafka.group.state.TopicLookup;
import io.millrace.kafka.metrics.Rebalances;
import io.millrace.kafka.security.ConnectionLogin;
import io.millrace.protocol.Faults;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A group that this broker coordinates, in one term of its home shard. It executes the actions of its
 * {@link KafkaGroup}, and replaces it when the group changes its protocol. Owned by the coordinator's thread.
 */
final class RunningGroup {
    private static final Logger LOG = LoggerFactory.getLogger(RunningGroup.class);

    /** The heap for a group without members, and without its name. */
    private static final int GROUP_BYTES = 1536;

    final Opened opened;
    final CommitQueue commits;
    final MemberWrites writes;
    final TargetUpdater targets;
    private final ClassicGroup.Limits limits;
    private final GroupMemory.Account memory;
    private final CoordinatorThread thread;
    private final CoordinatorThread.Timer nextTick;
    private final Rebalances rebalances;
    private final Map<Long, CompletableFuture<Action.Response>> unanswered = new HashMap<>();

    /** The logins with which members were heard here, by member id; without those of clients without a user. */
    private final Map<String, ConnectionLogin> logins = new HashMap<>();

    private KafkaGroup state;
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
            TargetUpdater.Services assignors,
            Rebalances rebalances) {
        this.limits = limits;
        this.rebalances = rebalances;
        this.opened = opened;
        this.commits = commits;
        this.thread = thread;
        this.nextTick = thread.timer(this::tick);
        StoredGroup stored = MembersCodec.decode(opened.members());
        this.state = stored instanceof ConsumerSnapshot consumers
                ? new ConsumerGroup(consumers, limits.maxMembers(), thread.nanos())
                : new ClassicGroup((Snapshot) stored, limits, thread.nanos());
        this.targets = new TargetUpdater(this, assignors, thread);
        this.writes = new MemberWrites(opened, thread);
        this.memory = memory;
        this.stableSince = thread.nanos();
        perform(List.of());
    }

    /** Returns an estimate of the heap that a group without members occupies. */
    static long heapBytes(String name) {
        return GROUP_BYTES + 2L * name.length();
    }

    KafkaGroup state() {
        return state;
    }

    boolean isClosed() {
        return isClosed;
    }

    /** Whether this broker still coordinates the group, and the group was not deleted. */
    boolean isValid() {
        return !isClosed && opened.tenure().isCurrent() && opened.isCurrent();
    }

    /** Whether nothing is left to coordinate, and the stored state says so too. */
    boolean isIdle() {
        return state.isIdle() && unanswered.isEmpty() && commits.isEmpty() && writes.isEmpty() && !writes.isOutdated();
    }

    /** Stores again that the group is empty, if that has failed. Otherwise its last members would return. */
    void repairStored() {
        if (state.isIdle() && writes.isEmpty() && writes.isOutdated()) {
            var _ = writes.add(state.snapshot());
        }
    }

    /** Returns a future that completes when the writes that are in progress have ended. */
    CompletableFuture<Void> drained() {
        return writes.last().thenCompose(error -> commits.drained());
    }

    /** Returns a supplier of the current members, which any thread may call. It parses their assignments. */
    Supplier<ClassicLink.@Nullable Members> members() {
        StoredGroup snapshot = state.snapshot();
        boolean isRebalancing = state.state().isRebalancing();
        boolean isIdle = state.isIdle();
        long stableNanos = thread.nanos() - stableSince;
        Map<String, Long> heard = state.heard(thread.nanos());
        return () -> new ClassicLink.Members(
                snapshot.generation(), MembersCodec.message(snapshot), isRebalancing, isIdle, stableNanos, heard);
    }

    /** See {@link KafkaGroup#reset}. */
    void reset(long epoch) {
        perform(state.reset((int) Math.min(Integer.MAX_VALUE - 1, epoch), thread.nanos()));
    }

    /** Makes a group without members and positions a share group. The future completes when that is stored. */
    CompletableFuture<Void> becomeShare() {
        if (!state.isShare()) {
            if (!state.isIdle() || !commits.isEmpty()) {
                throw ShareGroups.otherKind(opened.name());
            }
            if (!writes.isEmpty()) {
                throw moved(opened.name());
            }
            state = new ConsumerGroup(
                    new ConsumerSnapshot(state.generation(), 0, 0, List.of(), true),
                    limits.maxMembers(),
                    thread.nanos());
            reset(0);
        }
        return writes.last().thenAccept(error -> {
            if (error != KafkaError.NONE || writes.isOutdated()) {
                throw moved(opened.name());
            }
        });
    }

    /** Makes an empty consumer group a classic one, if that accepts the join. */
    void prepare(Join join) {
        if (state instanceof ConsumerGroup consumers && consumers.isIdle() && !consumers.isShare()) {
            ClassicGroup classic = new ClassicGroup(consumers.asClassic(), limits, thread.nanos());
            if (classic.joinError(join) == KafkaError.NONE) {
                state = classic;
            }
        }
    }

    /**
     * Processes a heartbeat of the consumer protocol. A join that is accepted converts a classic group.
     *
     * @param admit receives the growth of the group in bytes, and throws if it is too large
     */
    CompletableFuture<Action.Reconciled> heartbeat(ConsumerHeartbeat beat, ConnectionLogin login, LongConsumer admit) {
        if (state.isShare()) {
            throw Faults.failed(
                    ErrorCode.UNKNOWN_GROUP,
                    GroupName.resource(opened.name()),
                    "The group is a share group. Delete it, or use another group name.");
        }
        if (state instanceof ConsumerGroup group) {
            return heartbeat(group, beat, login, admit);
        }
        if (beat.epoch() != ConsumerHeartbeat.JOIN) {
            return refused(KafkaError.UNKNOWN_MEMBER_ID);
        }
        if (state.state().isRebalancing() || !writes.isEmpty()) {
            return refused(KafkaError.COORDINATOR_LOAD_IN_PROGRESS);
        }
        TopicLookup topics = state.state() == KafkaGroup.State.EMPTY ? topic -> List.of() : targets.topics();
        ConsumerSnapshot converted = Migration.convert((ClassicGroup) state, topics);
        if (converted == null) {
            return refused(KafkaError.GROUP_ID_NOT_FOUND);
        }
        ConsumerGroup group = new ConsumerGroup(converted, limits.maxMembers(), thread.nanos());
        short error = group.error(beat);
        return error == KafkaError.NONE ? heartbeat(group, beat, login, admit) : refused(error);
    }

    private CompletableFuture<Action.Reconciled> heartbeat(
            ConsumerGroup group, ConsumerHeartbeat beat, ConnectionLogin login, LongConsumer admit) {
        Map<String, String> settings = opened.home().groups().settings(opened.id());
        GroupSetting session =
                group.isShare() ? GroupSetting.SHARE_SESSION_TIMEOUT_MS : GroupSetting.CONSUMER_SESSION_TIMEOUT_MS;
        GroupSetting interval = group.isShare()
                ? GroupSetting.SHARE_HEARTBEAT_INTERVAL_MS
                : GroupSetting.CONSUMER_HEARTBEAT_INTERVAL_MS;
        GroupSetting assignments = group.isShare()
                ? GroupSetting.SHARE_ASSIGNMENT_INTERVAL_MS
                : GroupSetting.CONSUMER_ASSIGNMENT_INTERVAL_MS;
        targets.configure(assignments.numberIn(settings));
        group.configure(session.numberIn(settings), interval.numberIn(settings));
        boolean isAccepted = group.error(beat) == KafkaError.NONE;
        if (isAccepted) {
            admit.accept(group.heapBytes() - state.heapBytes() + group.growth(beat));
        }
        state = group;
        return request(Action.Reconciled.class, number -> {
            List<Action> actions = group.heartbeat(number, beat, thread.nanos());
            ConsumerMember member = group.member(beat.id());
            if (isAccepted && member != null) {
                heard(member.id(), login);
                targets.identify(member, login.caller());
            }
            return actions;
        });
    }

    /** Processes a heartbeat of a share consumer. */
    CompletableFuture<Action.Reconciled> shareHeartbeat(
            ConsumerHeartbeat beat, ConnectionLogin login, LongConsumer admit) {
        return state instanceof ConsumerGroup group && group.isShare()
                ? heartbeat(group, beat, login, admit)
                : refused(KafkaError.UNKNOWN_MEMBER_ID);
    }

    static CompletableFuture<Action.Reconciled> refused(short error) {
        return CompletableFuture.completedFuture(Action.Reconciled.failed(0, error));
    }

    /** @param event receives the number of the request */
    CompletableFuture<Action.Joined> join(Function<Long, List<Action>> event) {
        return request(Action.Joined.class, event);
    }

    /** @param event receives the number of the request */
    CompletableFuture<Action.Synced> sync(Function<Long, List<Action>> event) {
        return request(Action.Synced.class, event);
    }

    private <T> CompletableFuture<T> request(Class<T> type, Function<Long, List<Action>> event) {
        long request = ++requests;
        CompletableFuture<Action.Response> answer = new CompletableFuture<>();
        unanswered.put(request, answer);
        perform(event.apply(request));
        return answer.thenApply(type::cast);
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
        if (!isClosed) {
            perform(state.tick(thread.nanos()));
        }
    }

    void perform(List<Action> actions) {
        for (Action action : actions) {
            if (action instanceof Action.Response response) {
                CompletableFuture<Action.Response> answer = unanswered.remove(response.request());
                if (answer != null) {
                    answer.complete(response);
                }
            } else if (action instanceof Action.Store store) {
                long number = store.number();
                var _ = writes.add(store.snapshot()).thenAccept(error -> stored(number, error));
            }
        }
        memory.settle(isClosed ? 0 : heapBytes(opened.name().name()) + state.heapBytes());
        targets.update();
        measure();
        schedule();
    }

    /** Notes when a rebalance begins and ends. */
    private void measure() {
        Long since = rebalancingSince;
        KafkaGroup.State phase = state.state();
        if (phase != KafkaGroup.State.COMPLETING && phase.isRebalancing() && since == null) {
            rebalancingSince = thread.nanos();
        } else if (phase == KafkaGroup.State.STABLE && since != null) {
            rebalances.completed(thread.nanos() - since);
            stableSince = thread.nanos();
            rebalancingSince = null;
        } else if (phase == KafkaGroup.State.EMPTY) {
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
        unanswered.values().forEach(one -> one.completeExceptionally(moved(opened.name())));
        unanswered.clear();
    }

    static FaultException moved(QualifiedName group) {
        return Faults.failed(
                ErrorCode.NOT_LEADER, GroupName.resource(group), "This broker is no longer the group's coordinator.");
    }
}
