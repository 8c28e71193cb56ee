package io.millrace.kafka.group;

import com.google.protobuf.ByteString;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.group.ClassicGroups;
import io.millrace.broker.group.ClassicGroups.Opened;
import io.millrace.broker.group.CoordinatorThread;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.state.Action;
import io.millrace.kafka.group.state.ClassicGroup;
import io.millrace.kafka.group.state.Join;
import io.millrace.kafka.group.state.Snapshot;
import io.millrace.kafka.metrics.Rebalances;
import io.millrace.kafka.security.ConnectionLogin;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates the classic groups whose home shards this broker leads. One thread passes the events of each group to its
 * state machine. Thread safe; no method blocks.
 */
public final class Coordinator {
    private final ClassicGroups groups;
    private final CoordinatorThread thread;
    private final RunningGroups running;

    /** @param blocking runs calls to shards */
    public Coordinator(
            ClassicGroups groups,
            CoordinatorThread thread,
            Executor blocking,
            ClassicGroup.Limits limits,
            Rebalances rebalances) {
        this.groups = groups;
        this.thread = thread;
        this.running = new RunningGroups(groups, thread, blocking, limits, rebalances);
    }

    /** Starts to take over the groups of shards that this broker begins to lead. */
    public void start() {
        thread.run(running::look);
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
        CompletableFuture<T> answer = new CompletableFuture<>();
        try {
            groups.check(caller, operation, name);
        } catch (FaultException e) {
            return CompletableFuture.failedFuture(e);
        }
        thread.run(() -> {
            var unused = running.find(caller.qualify(name), create)
                    .thenCompose(event)
                    .whenComplete((value, failure) -> {
                        if (failure == null) {
                            answer.complete(value);
                        } else {
                            answer.completeExceptionally(Waiting.faultOf(failure, GroupName.resource(name))
                                    .asException());
                        }
                    });
        });
        return answer;
    }

    /** @param request receives the number of the request */
    public CompletableFuture<Action.Joined> join(ConnectionLogin login, String name, LongFunction<Join> request) {
        return with(
                login.caller(),
                Operation.READ,
                name,
                true,
                group -> present(group)
                        .join(number -> present(group).state.join(request.apply(number), thread.nanos()))
                        .thenApply(joined -> {
                            if (joined.error() == KafkaError.NONE) {
                                present(group).heard(joined.memberId(), login);
                            }
                            return joined;
                        }));
    }

    /** Parameters: as for {@link ClassicGroup#sync}. */
    public CompletableFuture<Action.Synced> sync(
            Caller caller,
            String name,
            String member,
            String instance,
            int generation,
            String type,
            String protocol,
            Map<String, ByteString> assignments) {
        return with(
                caller,
                Operation.READ,
                name,
                false,
                group -> group == null
                        ? CompletableFuture.completedFuture(
                                new Action.Synced(0, KafkaError.UNKNOWN_MEMBER_ID, "", "", ByteString.EMPTY))
                        : group.sync(number -> group.state.sync(
                                number, member, instance, generation, type, protocol, assignments, thread.nanos())));
    }

    /** Notes a heartbeat. Returns an error; 0: none. */
    public CompletableFuture<Short> heartbeat(
            ConnectionLogin login, String name, String member, String instance, int generation) {
        return with(login.caller(), Operation.READ, name, false, group -> {
            if (group == null) {
                return CompletableFuture.completedFuture(KafkaError.UNKNOWN_MEMBER_ID);
            }
            short error = group.state.heartbeat(member, instance, generation, thread.nanos());
            if (error == KafkaError.NONE) {
                group.heard(member, login);
            }
            return CompletableFuture.completedFuture(error);
        });
    }

    /** A member that leaves: its id, or its instance name. */
    public record Leaving(String member, String instance) {}

    /** Removes members. Returns an error for each; 0: none. */
    public CompletableFuture<List<Short>> leave(Caller caller, String name, List<Leaving> leaving) {
        return with(caller, Operation.READ, name, false, group -> {
            List<Short> errors = new ArrayList<>();
            for (Leaving one : leaving) {
                errors.add(
                        group == null
                                ? KafkaError.UNKNOWN_MEMBER_ID
                                : group.state.leave(one.member(), one.instance(), thread.nanos()));
            }
            if (group != null) {
                group.tick();
            }
            return CompletableFuture.completedFuture(errors);
        });
    }

    /** Returns the nanoseconds since each member of a group was heard, by its id. */
    public CompletableFuture<Map<String, Long>> heard(QualifiedName name) {
        return with(
                Caller.BROKER.in(name.namespace()),
                Operation.DESCRIBE,
                name.name(),
                false,
                group -> CompletableFuture.completedFuture(
                        group == null ? Map.of() : group.state.heard(thread.nanos())));
    }

    /** A group as its coordinator sees it. */
    public record View(Opened group, ClassicGroup.State state, Snapshot snapshot) {}

    /** Returns a group; null: there is no classic group of that name. */
    public CompletableFuture<@Nullable View> view(Caller caller, String name) {
        return with(
                caller,
                Operation.DESCRIBE,
                name,
                false,
                group -> CompletableFuture.completedFuture(group == null ? null : view(group)));
    }

    private static View view(RunningGroup group) {
        return new View(group.opened, group.state.state(), group.state.snapshot());
    }

    /** Returns the groups of the caller's namespace that have members, by name. */
    public CompletableFuture<Map<String, View>> views(Caller caller) {
        CompletableFuture<Map<String, View>> answer = new CompletableFuture<>();
        thread.run(() -> {
            Map<String, View> views = new HashMap<>();
            running.all().forEach((name, group) -> {
                if (name.namespace().equals(caller.namespace())) {
                    views.put(name.name(), view(group));
                }
            });
            answer.complete(views);
        });
        return answer;
    }

    private static RunningGroup present(@Nullable RunningGroup group) {
        if (group == null) {
            throw new IllegalStateException("the group was to be created");
        }
        return group;
    }

    /**
     * Commits positions.
     *
     * @param byShard the positions, by the shard of their partition
     * @return the error; 0: all positions are stored
     */
    public CompletableFuture<Short> commit(
            Caller caller,
            String name,
            String member,
            String instance,
            int generation,
            Map<Integer, List<StoredPosition>> byShard) {
        return with(
                caller,
                Operation.READ,
                name,
                true,
                group -> commit(present(group), member, instance, generation, byShard, true));
    }

    private CompletableFuture<Short> commit(
            RunningGroup group,
            String member,
            String instance,
            int generation,
            Map<Integer, List<StoredPosition>> byShard,
            boolean mayRetry) {
        short error = group.state.commit(member, instance, generation, thread.nanos());
        if (error != 0) {
            return CompletableFuture.completedFuture(error);
        }
        // The group's own generation, since that of a client that is no member is -1.
        int current = group.state.generation();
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
                        group.state.raise((int) Math.min(Integer.MAX_VALUE - 1, owner.epoch()));
                    }
                    return isRaised && mayRetry && generation < 0
                            ? commit(group, member, instance, generation, byShard, false)
                            : CompletableFuture.failedFuture(fault.asException());
                });
    }
}
