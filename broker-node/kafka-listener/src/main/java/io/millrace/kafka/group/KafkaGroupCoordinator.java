package io.millrace.kafka.group;

import com.google.protobuf.ByteString;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.coordinator.LocalShards;
import io.millrace.broker.group.ClassicGroups;
import io.millrace.broker.group.ClassicGroups.Opened;
import io.millrace.broker.group.ClassicLink;
import io.millrace.broker.group.ShareGroups;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.state.Action;
import io.millrace.kafka.group.state.ClassicGroup;
import io.millrace.kafka.group.state.ConsumerGroup;
import io.millrace.kafka.group.state.ConsumerHeartbeat;
import io.millrace.kafka.group.state.ConsumerSnapshot;
import io.millrace.kafka.group.state.Join;
import io.millrace.kafka.group.state.KafkaGroup;
import io.millrace.kafka.group.state.NamedPartition;
import io.millrace.kafka.group.state.Snapshot;
import io.millrace.kafka.group.state.StoredGroup;
import io.millrace.kafka.metrics.Rebalances;
import io.millrace.kafka.security.ConnectionLogin;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates the Kafka groups whose home shards this broker leads. One thread passes the events of each group to its
 * state machine. Thread safe; no method blocks.
 */
public final class KafkaGroupCoordinator implements ClassicLink.Coordinator {
    /** The heap for an assignment in a request, without its bytes. */
    private static final long ASSIGNMENT_BYTES = 128;

    private static final long READ_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final ClassicGroups groups;
    private final CoordinatorThread thread;
    private final Executor blocking;
    private final RunningGroups running;

    /** Decides about requests for groups that do not exist; it never receives an event. */
    private final ClassicGroup missing;

    /** The same for the consumer protocol. */
    private final ConsumerGroup missingConsumers;

    /**
     * @param blocking runs calls to shards
     * @param assignors computes the targets of consumer groups
     */
    public KafkaGroupCoordinator(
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
        this.missing = new ClassicGroup(Snapshot.empty(0), limits, 0);
        this.missingConsumers = new ConsumerGroup(new ConsumerSnapshot(0, 0, 0, List.of()), limits.maxMembers(), 0);
        this.running = new RunningGroups(groups, thread, shards, blocking, assignors, limits, rebalances);
    }

    /** Starts to take over the groups of shards that this broker begins to lead. */
    public void start() {
        groups.link().connect(this);
        running.start();
    }

    /**
     * Passes an event to a group, on the coordinator's thread.
     *
     * @param operation what the caller must have the right to
     * @param create whether to create the group if it does not exist
     * @param event receives null if the group does not exist, and is not to be created
     */
    private <T> CompletableFuture<T> with(
            Caller caller,
            Operation operation,
            String name,
            boolean create,
            Function<@Nullable RunningGroup, CompletableFuture<T>> event) {
        try {
            groups.check(caller, operation, name);
        } catch (FaultException e) {
            return CompletableFuture.failedFuture(e);
        }
        return thread.call(() -> running.with(caller.qualify(name), create, event));
    }

    /** As {@link #with}, for a request of a member. The group with the empty name can only store positions. */
    private <T> CompletableFuture<T> asMember(
            Caller caller, String name, Function<@Nullable RunningGroup, CompletableFuture<T>> event) {
        return name.isEmpty()
                ? CompletableFuture.failedFuture(
                        GroupName.invalid(caller.qualify(name)).asException())
                : with(caller, Operation.READ, name, false, event);
    }

    /**
     * Adds a member. Creates the group only for a request that it accepts.
     *
     * @param request receives the number of the request
     */
    public CompletableFuture<Action.Joined> join(ConnectionLogin login, String name, LongFunction<Join> request) {
        Join first = request.apply(0);
        long bytes = first.member().heapBytes() + first.protocolType().length();
        return counted(bytes, arrived -> {
            Function<@Nullable RunningGroup, CompletableFuture<Action.Joined>> event = group -> {
                arrived.run();
                return join(present(group), login, request);
            };
            return asMember(
                    login.caller(),
                    name,
                    group -> group != null ? event.apply(group) : create(login, name, first, event));
        });
    }

    /**
     * Counts the bytes of a request until it has reached its group, which may have to be loaded first.
     *
     * @param request receives what it has to run on arrival
     */
    private <T> CompletableFuture<T> counted(long bytes, Function<Runnable, CompletableFuture<T>> request) {
        CompletableFuture<Void> arrived = new CompletableFuture<>();
        try {
            groups.memory().holdUntil(arrived, bytes);
        } catch (FaultException e) {
            return CompletableFuture.failedFuture(e);
        }
        return request.apply(() -> arrived.complete(null)).whenComplete((value, failure) -> arrived.complete(null));
    }

    private CompletableFuture<Action.Joined> create(
            ConnectionLogin login,
            String name,
            Join first,
            Function<@Nullable RunningGroup, CompletableFuture<Action.Joined>> event) {
        short error = missing.joinError(first);
        if (error != KafkaError.NONE) {
            return CompletableFuture.completedFuture(
                    Action.Joined.failed(0, error, first.member().id()));
        }
        groups.memory().admit(login, RunningGroup.heapBytes(name) + missing.growth(first), GroupName.resource(name));
        return running.with(login.caller().qualify(name), true, event);
    }

    private CompletableFuture<Action.Joined> join(
            RunningGroup group, ConnectionLogin login, LongFunction<Join> request) {
        group.prepare(request.apply(0));
        long base = group.state().isIdle()
                ? RunningGroup.heapBytes(group.opened.name().name())
                : 0;
        admit(login, group, base + group.state().growth(request.apply(0)));
        return group.join(number -> group.state().join(request.apply(number), thread.nanos()))
                .thenApply(joined -> {
                    if (joined.error() == KafkaError.NONE) {
                        group.heard(joined.memberId(), login);
                    }
                    return joined;
                });
    }

    private void admit(ConnectionLogin login, RunningGroup group, long growthBytes) {
        groups.memory().admit(login, growthBytes, GroupName.resource(group.opened.name()));
    }

    /** Parameters: as for {@link KafkaGroup#sync}. */
    public CompletableFuture<Action.Synced> sync(
            ConnectionLogin login,
            String name,
            String member,
            String instance,
            int generation,
            String type,
            String protocol,
            Map<String, ByteString> assignments) {
        long bytes = assignments.entrySet().stream()
                .mapToLong(one -> ASSIGNMENT_BYTES
                        + one.getKey().length()
                        + one.getValue().size())
                .sum();
        return counted(
                bytes,
                arrived -> asMember(login.caller(), name, group -> {
                    arrived.run();
                    if (group == null) {
                        return CompletableFuture.completedFuture(
                                new Action.Synced(0, KafkaError.UNKNOWN_MEMBER_ID, "", "", ByteString.EMPTY));
                    }
                    admit(login, group, group.state().growth(member, assignments));
                    return group.sync(number -> group.state()
                                    .sync(
                                            number,
                                            member,
                                            instance,
                                            generation,
                                            type,
                                            protocol,
                                            assignments,
                                            thread.nanos()))
                            .thenApply(synced -> {
                                new AssignedTopics(synced.protocolType())
                                        .of(synced.assignment())
                                        .forEach(topic ->
                                                groups.assigned(login.caller(), group.opened, topic.getName()));
                                return synced;
                            });
                }));
    }

    /** Notes a heartbeat. Returns an error; 0: none. */
    public CompletableFuture<Short> heartbeat(
            ConnectionLogin login, String name, String member, String instance, int generation) {
        return asMember(login.caller(), name, group -> {
            if (group == null) {
                return CompletableFuture.completedFuture(KafkaError.UNKNOWN_MEMBER_ID);
            }
            short error = group.state().heartbeat(member, instance, generation, thread.nanos());
            if (error == KafkaError.NONE) {
                group.heard(member, login);
            }
            return CompletableFuture.completedFuture(error);
        });
    }

    /** Processes a heartbeat of the consumer protocol. Creates the group only for a join that it accepts. */
    public CompletableFuture<Action.Reconciled> heartbeat(ConnectionLogin login, String name, ConsumerHeartbeat beat) {
        LongConsumer admit = bytes -> groups.memory().admit(login, bytes, GroupName.resource(name));
        return asMember(login.caller(), name, group -> {
            if (group != null) {
                return heartbeat(group, beat, login, admit);
            }
            short error = missingConsumers.error(beat);
            if (error != KafkaError.NONE) {
                return RunningGroup.refused(error);
            }
            admit.accept(RunningGroup.heapBytes(name) + missingConsumers.growth(beat));
            return running.with(
                    login.caller().qualify(name), true, created -> heartbeat(present(created), beat, login, admit));
        });
    }

    private CompletableFuture<Action.Reconciled> heartbeat(
            RunningGroup group, ConsumerHeartbeat beat, ConnectionLogin login, LongConsumer admit) {
        return group.heartbeat(beat, login, admit).thenApply(reconciled -> {
            if (reconciled.assignment() != null) {
                reconciled.assignment().stream()
                        .map(NamedPartition::topic)
                        .distinct()
                        .forEach(topic -> groups.assigned(login.caller(), group.opened, topic));
            }
            return reconciled;
        });
    }

    /** Processes a heartbeat of a share consumer. A join must follow {@link #openShare}. */
    public CompletableFuture<Action.Reconciled> shareHeartbeat(
            ConnectionLogin login, String name, ConsumerHeartbeat beat) {
        return asMember(
                login.caller(),
                name,
                group -> group == null
                        ? RunningGroup.refused(KafkaError.UNKNOWN_MEMBER_ID)
                        : group.shareHeartbeat(beat, login, bytes -> admit(login, group, bytes)));
    }

    /** Creates a share group, unless it exists. Faults: UNKNOWN_GROUP if members or positions of another kind exist. */
    public CompletableFuture<Void> openShare(Caller caller, String name) {
        QualifiedName qualified = caller.qualify(name);
        return asMember(caller, name, group -> {
            if (group != null && group.state().isShare()) {
                return group.becomeShare();
            }
            return CompletableFuture.runAsync(() -> checkNewShare(qualified), blocking)
                    .thenCompose(checked -> with(
                            caller,
                            Operation.READ,
                            name,
                            true,
                            created -> present(created).becomeShare()));
        });
    }

    private void checkNewShare(QualifiedName name) {
        if (name.name().length() > ShareGroups.MAX_NAME_LENGTH) {
            throw Faults.failed(
                    ErrorCode.INVALID_GROUP_NAME,
                    GroupName.resource(name),
                    "The name of a share group must have at most " + ShareGroups.MAX_NAME_LENGTH + " characters.");
        }
        if (!groups.clearUnusedPositions(name, thread.deadline(READ_NANOS))) {
            throw ShareGroups.otherKind(name);
        }
    }

    /** Returns why a member may not read the positions of its group; 0: it may. Classic groups do not check this. */
    public CompletableFuture<Short> fetchError(Caller caller, String name, String member, int epoch) {
        return with(
                caller,
                Operation.DESCRIBE,
                name,
                false,
                group -> CompletableFuture.completedFuture(
                        group != null && group.state() instanceof ConsumerGroup consumers
                                ? consumers.fetchError(member, epoch)
                                : KafkaError.NONE));
    }

    /** A member that leaves: its id, or its instance name. */
    public record Leaving(String member, String instance) {}

    /** Removes members. Returns an error for each; 0: none. If the group becomes empty, that is stored first. */
    public CompletableFuture<List<Short>> leave(Caller caller, String name, List<Leaving> leaving) {
        return asMember(caller, name, group -> {
            List<Short> errors = new ArrayList<>();
            for (Leaving one : leaving) {
                errors.add(
                        group == null
                                ? KafkaError.UNKNOWN_MEMBER_ID
                                : group.state().leave(one.member(), one.instance(), thread.nanos()));
            }
            if (group == null) {
                return CompletableFuture.completedFuture(errors);
            }
            group.tick();
            return group.writes
                    .last()
                    .thenApply(stored -> errors.stream()
                            .map(error -> error == KafkaError.NONE ? stored : error)
                            .toList());
        });
    }

    @Override
    public CompletableFuture<ClassicLink.@Nullable Members> members(QualifiedName name, UUID id) {
        return thread.call(() -> {
            RunningGroup group = running.valid(name);
            return group == null || !group.opened.id().equals(id)
                    ? CompletableFuture.<ClassicLink.@Nullable Members>completedFuture(null)
                    : CompletableFuture.<ClassicLink.@Nullable Members>supplyAsync(group.members(), blocking);
        });
    }

    @Override
    public CompletableFuture<Void> suspend(QualifiedName name, CompletableFuture<Void> resumed) {
        return thread.call(() -> running.suspend(name, resumed));
    }

    @Override
    public void fence(QualifiedName name, long epoch) {
        thread.run(() -> {
            RunningGroup group = running.valid(name);
            if (group != null) {
                group.reset(epoch);
            }
        });
    }

    /** A group as its coordinator sees it. */
    public record View(Opened group, KafkaGroup.State state, StoredGroup snapshot) {}

    /** Returns a group; null: there is no Kafka group of that name. */
    public CompletableFuture<@Nullable View> view(Caller caller, String name) {
        return with(
                caller,
                Operation.DESCRIBE,
                name,
                false,
                group -> CompletableFuture.completedFuture(group == null ? null : view(group)));
    }

    private static View view(RunningGroup group) {
        return new View(group.opened, group.state().state(), group.state().snapshot());
    }

    /** Returns the states of the loaded groups of the caller's namespace, by name. */
    public CompletableFuture<Map<String, KafkaGroup.State>> states(Caller caller) {
        return thread.call(() -> {
            Map<String, KafkaGroup.State> states = new HashMap<>();
            running.all().forEach((name, group) -> {
                if (name.namespace().equals(caller.namespace())) {
                    states.put(name.name(), group.state().state());
                }
            });
            return CompletableFuture.completedFuture(states);
        });
    }

    private static boolean usesEpochs(RunningGroup group, String member) {
        return group.state() instanceof ConsumerGroup consumers && consumers.member(member) != null;
    }

    private static RunningGroup present(@Nullable RunningGroup group) {
        if (group == null) {
            throw new IllegalStateException("the group is unexpectedly missing after it was created");
        }
        return group;
    }

    /**
     * Commits positions. Creates the group only for a client that is no member and has something to store.
     *
     * @param generation or the member epoch
     * @param hasEpochs whether the version of the request is one for members of the consumer protocol
     * @param byShard the positions, by the shard of their partition
     * @return the error; 0: all positions are stored; GROUP_ID_NOT_FOUND: a member named a group that does not exist
     */
    public CompletableFuture<Short> commit(
            Caller caller,
            String name,
            String member,
            String instance,
            int generation,
            boolean hasEpochs,
            Map<Integer, List<StoredPosition>> byShard) {
        boolean create = generation < 0 && !byShard.isEmpty();
        return with(caller, Operation.READ, name, create, group -> {
            if (group == null) {
                return CompletableFuture.completedFuture(
                        generation < 0 ? KafkaError.NONE : KafkaError.GROUP_ID_NOT_FOUND);
            }
            return !hasEpochs && usesEpochs(group, member)
                    ? CompletableFuture.completedFuture(KafkaError.UNSUPPORTED_VERSION)
                    : commit(group, member, instance, generation, byShard, true);
        });
    }

    private CompletableFuture<Short> commit(
            RunningGroup group,
            String member,
            String instance,
            int generation,
            Map<Integer, List<StoredPosition>> byShard,
            boolean mayRetry) {
        List<PartitionId> partitions = byShard.values().stream()
                .flatMap(List::stream)
                .map(StoredPosition::partition)
                .toList();
        short error = group.state().commit(member, instance, generation, partitions, thread.nanos());
        if (error != 0) {
            return CompletableFuture.completedFuture(error);
        }
        // The group's own generation, since that of a client that is no member is -1.
        int current = group.state().generation();
        List<CompletableFuture<Void>> writes = new ArrayList<>();
        byShard.forEach((shard, positions) -> writes.add(group.commits.add(shard, current, positions)));
        return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new))
                .handle((nothing, failure) -> failure)
                .thenCompose(failure -> {
                    if (failure == null) {
                        return CompletableFuture.completedFuture((short) 0);
                    }
                    Fault fault = Waiting.faultOf(failure, "");
                    boolean isRaised = fault.code() == ErrorCode.FENCED && fault.detail() instanceof Fault.Owner;
                    if (isRaised && fault.detail() instanceof Fault.Owner owner) {
                        // A reset by an operator took the partition under a higher epoch.
                        group.state().raise((int) Math.min(Integer.MAX_VALUE - 1, owner.epoch()));
                        group.tick();
                        if (generation >= 0 && group.state() instanceof ConsumerGroup) {
                            return CompletableFuture.completedFuture(KafkaError.UNKNOWN_MEMBER_ID);
                        }
                    }
                    return isRaised && mayRetry && generation < 0
                            ? commit(group, member, instance, generation, byShard, false)
                            : CompletableFuture.failedFuture(fault.asException());
                });
    }

    /** Stores the offsets of a transaction. Returns the error; 0: none. */
    public CompletableFuture<Short> commit(Caller caller, String name, TransactionalCommit commit) {
        return with(
                caller,
                Operation.READ,
                name,
                commit.generation() < 0,
                group -> group == null
                        ? CompletableFuture.completedFuture(KafkaError.ILLEGAL_GENERATION)
                        : commit.run(group, groups, thread));
    }
}
