package io.millrace.kafka.group;

import io.millrace.broker.access.Caller;
import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.group.GroupMemory;
import io.millrace.broker.group.ShareGroups;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.kafka.group.state.ConsumerGroup;
import io.millrace.kafka.group.state.ConsumerMember;
import io.millrace.kafka.group.state.ConsumerSnapshot;
import io.millrace.kafka.group.state.Snapshot;
import io.millrace.kafka.group.state.Target;
import io.millrace.kafka.group.state.TopicLookup;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Computes the target of a consumer group when its members or the cluster's metadata have changed. One computation runs
 * at a time, in a pool. Owned by the coordinator's thread.
 */
final class TargetUpdater {
    private static final Logger LOG = LoggerFactory.getLogger(TargetUpdater.class);
    private static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long MAX_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long WARN_NANOS = TimeUnit.MINUTES.toNanos(1);

    /** The pause after a computation, as a multiple of its duration, so that an expensive group leaves time for others. */
    private static final int PAUSE_FACTOR = 4;

    private static final long QUEUES_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long OUTDATED = -1;

    private final RunningGroup owner;
    private final Services services;
    private final CoordinatorThread thread;

    /** The callers of the members with patterns. Until a member's first heartbeat here, its stored matches apply. */
    private final Map<String, Caller> callers = new HashMap<>();

    private long imageVersion = OUTDATED;
    private long warnAfter = Long.MIN_VALUE;
    private long intervalNanos;

    /** When the target last changed; null: not at this coordinator. */
    private @Nullable Long changedAt;

    private boolean isBusy;

    /** What the updaters of all groups share. */
    record Services(Partitions partitions, GroupMemory memory, ShareGroups shares, Executor pool, Executor blocking) {}

    /** @param missing why topics of a share group are not assigned yet */
    private record Result(@Nullable Target target, List<Fault> missing, long elapsedNanos) {}

    TargetUpdater(RunningGroup owner, Services services, CoordinatorThread thread) {
        this.owner = owner;
        this.services = services;
        this.thread = thread;
    }

    /** Returns the group's topics. Throws SHARD_UNAVAILABLE if some may be missing, which would revoke partitions. */
    NamespaceTopics topics() {
        QualifiedName name = owner.opened.name();
        return new NamespaceTopics(services.partitions().currentImage(GroupName.resource(name)), name.namespace());
    }

    /** Notes whose rights apply to the pattern of a member. */
    void identify(ConsumerMember member, Caller caller) {
        if (!member.subscription().pattern().isEmpty()) {
            Caller before = callers.put(member.id(), caller);
            if (before == null || !before.user().equals(caller.user())) {
                imageVersion = OUTDATED;
            }
        }
    }

    /** Sets the minimum time between two changes of the target. */
    void configure(int intervalMillis) {
        intervalNanos = TimeUnit.MILLISECONDS.toNanos(intervalMillis);
    }

    /** Starts a computation if one is needed and due. Each heartbeat calls this. */
    void update() {
        if (isBusy || owner.isClosed() || !(owner.state() instanceof ConsumerGroup group) || group.isIdle()) {
            return;
        }
        if (changedAt != null && thread.nanos() - changedAt < intervalNanos) {
            return;
        }
        long version = services.partitions().image().version();
        if (!group.needsTarget() && version == imageVersion) {
            return;
        }
        isBusy = true;
        imageVersion = version;
        callers.keySet().removeIf(id -> group.member(id) == null);
        ConsumerSnapshot snapshot = group.snapshot();
        Map<String, Caller> known = new HashMap<>(callers);
        thread.offload(
                group.isShare() ? services.blocking() : services.pool(),
                () -> compute(snapshot, known),
                (result, failure) -> {
                    if (failure != null) {
                        retry(Waiting.faultOf(failure, "").message());
                    } else {
                        install(group, result);
                    }
                });
    }

    private Result compute(ConsumerSnapshot snapshot, Map<String, Caller> known) {
        NamespaceTopics topics = topics();
        List<Fault> missing = new ArrayList<>();
        TopicLookup assignable = snapshot.isShare() ? withQueues(snapshot, topics, missing) : topics;
        long start = thread.machineNanos();
        Target target = Target.compute(snapshot, assignable, member -> {
            Caller caller = known.get(member.id());
            return caller == null
                    ? member.target().matched()
                    : topics.matching(member.subscription().pattern(), caller);
        });
        return new Result(target, missing, thread.machineNanos() - start);
    }

    /** Creates the queues of a share group, and returns the topics that have one. */
    private TopicLookup withQueues(ConsumerSnapshot group, TopicLookup topics, List<Fault> missing) {
        long deadline = thread.deadline(QUEUES_NANOS);
        Set<String> ready = new HashSet<>();
        group.members().stream()
                .flatMap(member -> member.subscription().topics().stream())
                .distinct()
                .filter(topic -> !topics.partitions(topic).isEmpty())
                .forEach(topic -> {
                    try {
                        services.shares().prepare(owner.opened.name(), topic, deadline);
                        ready.add(topic);
                    } catch (FaultException e) {
                        missing.add(e.fault());
                    }
                });
        return topic -> ready.contains(topic) ? topics.partitions(topic) : List.of();
    }

    private void install(ConsumerGroup group, Result result) {
        Target target = result.target();
        if (target == null || !group.fits(target)) {
            retry("Its subscriptions and assignments would exceed " + Snapshot.MAX_BYTES
                    + " bytes. Use fewer members or topics.");
            return;
        }
        try {
            services.memory().admit(this, group.growth(target), GroupName.resource(owner.opened.name()));
        } catch (FaultException e) {
            retry(e.fault().message());
            return;
        }
        if (result.missing().isEmpty()) {
            pause(Math.max(MIN_PAUSE_NANOS, Math.min(MAX_PAUSE_NANOS, PAUSE_FACTOR * result.elapsedNanos())));
        } else {
            retry(result.missing().get(0).message());
        }
        if (!owner.isClosed() && owner.state() == group) {
            int before = group.targetEpoch();
            owner.perform(group.assign(target, thread.nanos()));
            if (group.targetEpoch() != before) {
                changedAt = thread.nanos();
            }
        }
    }

    private void retry(String reason) {
        if (thread.machineNanos() >= warnAfter) {
            warnAfter = thread.machineNanos() + WARN_NANOS;
            LOG.warn("Cannot update the assignment of group {}; retrying. {}", owner.opened.name(), reason);
        }
        imageVersion = OUTDATED;
        pause(RETRY_NANOS);
    }

    private void pause(long nanos) {
        thread.after(nanos, () -> {
            isBusy = false;
            update();
        });
    }
}
