package io.millrace.broker.group;

import com.google.common.util.concurrent.Striped;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.broker.access.Audit;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Change;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.group.HomeGroups.HomeGroup;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.share.ShareQueues;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.GroupMembers;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.row.MembersRow;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Manages the queues of the share groups whose home shards this broker leads. Thread safe; calls block for up to their
 * deadline. Faults: those of {@link HomeGroups}, with UNKNOWN_GROUP also for a group of another kind.
 */
public final class ShareGroups {
    /** The protocol type in the stored members of a share group. */
    public static final String PROTOCOL = "share";

    /** The metadata has the name of a share group once for each of its topics. */
    public static final int MAX_NAME_LENGTH = 249;

    private final HomeGroups groups;
    private final ClassicLink link;
    private final ShareQueues queues;
    private final LongSupplier nanos;

    /** Keep a queue from being created after its group's deletion has looked for it. */
    private final Striped<Lock> locks = Striped.lazyWeakLock(1 << 16);

    ShareGroups(HomeGroups groups, ClassicLink link, ShareQueues queues, LongSupplier nanos) {
        this.groups = groups;
        this.link = link;
        this.queues = queues;
        this.nanos = nanos;
    }

    static boolean isShare(ClassicLink.@Nullable Members members) {
        return members != null && isShare(members.group());
    }

    /** A classic member chooses its protocol type freely, so the type alone does not decide. */
    public static boolean isShare(GroupMembers group) {
        return group.hasConsumer() && group.getProtocolType().equals(PROTOCOL);
    }

    /** @param stored null: the group never had members of Kafka's protocol */
    public static boolean isShare(MembersRow.@Nullable Stored stored) {
        try {
            return stored != null && isShare(GroupMembers.parseFrom(stored.members()));
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("cannot parse the stored members of the group", e);
        }
    }

    /** Returns the LIVE queue of a group on a topic, with the group's settings. The rights must have been checked. */
    public Named prepare(QualifiedName name, String topic, long deadlineNanos) {
        return prepare(name, topic, true, deadlineNanos);
    }

    private Named prepare(QualifiedName name, String topic, boolean isUsed, long deadlineNanos) {
        Lock lock = lock(name, deadlineNanos);
        try {
            HomeGroup known = groups.get(name);
            if (known.group().state() != Group.State.LIVE) {
                throw ShareQueues.notReady(known.resource());
            }
            Map<String, String> settings = known.home().groups().settings(known.id());
            var time = known.home().time();
            ShareQueues.Terms terms = GroupSetting.shareTerms(
                    settings,
                    TimeUnit.MICROSECONDS.toMillis(time.date(TimeUnit.MILLISECONDS.toMicros(time.nowMillis()))));
            return queues.ensure(
                    name.name(),
                    groups.partitions().topic(Caller.BROKER.in(name.namespace()), topic),
                    terms,
                    isUsed,
                    deadlineNanos);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Replaces the start offsets of a group on a mirror, unless the group has used its queue here. The lock keeps a member
     * from starting meanwhile.
     *
     * @param offsets by partition; empty: the copy is deleted
     */
    void copy(QualifiedName name, UUID topicId, Map<Integer, Long> offsets, long deadlineNanos) {
        Lock lock = lock(name, deadlineNanos);
        try {
            Topic topic =
                    groups.partitions().currentImage(GroupName.resource(name)).topic(topicId);
            if (topic == null) {
                throw ShareQueues.notReady(GroupName.resource(name));
            }
            QueueEntry known = ShareQueues.find(topic, name.name());
            if (!topic.mode().isMirrored() || (known != null && !known.mirrored())) {
                return;
            }
            if (!offsets.isEmpty()) {
                queues.importOffsets(prepare(name, topic.name(), false, deadlineNanos), offsets, deadlineNanos);
            } else if (known != null) {
                queues.delete(new Named(topic, known), deadlineNanos);
            }
        } finally {
            lock.unlock();
        }
    }

    private Lock lock(QualifiedName name, long deadlineNanos) {
        Lock lock = locks.get(name);
        if (!Uninterruptibles.tryLockUninterruptibly(lock, Duration.ofNanos(deadlineNanos - nanos.getAsLong()))) {
            throw ShareQueues.notReady(GroupName.resource(name));
        }
        return lock;
    }

    void applySettings(QualifiedName name, long deadlineNanos) {
        live(name)
                .forEach(queue ->
                        prepare(name, queue.topic().name(), !queue.queue().mirrored(), deadlineNanos));
    }

    private List<Named> live(QualifiedName name) {
        return queues.of(name).stream()
                .filter(one -> one.queue().state() == QueueEntry.State.LIVE)
                .toList();
    }

    boolean hasQueues(QualifiedName name) {
        return !queues.of(name).isEmpty();
    }

    /** Deletes the queues of a group that is being deleted. */
    void deleteQueues(QualifiedName name, long deadlineNanos) {
        Lock lock = lock(name, deadlineNanos);
        try {
            queues.of(name).forEach(queue -> queues.delete(queue, deadlineNanos));
        } finally {
            lock.unlock();
        }
    }

    /** Returns the lowest unsettled offsets on the topics that the caller may describe; none for other groups. */
    public List<GroupPartition> offsets(Caller caller, String name, long deadlineNanos) {
        caller.require(Operation.DESCRIBE, Resource.group(name));
        return live(caller.qualify(name)).stream()
                .filter(queue -> caller.may(
                        Operation.DESCRIBE, Resource.topic(queue.topic().name())))
                .flatMap(queue -> queues.offsets(queue, deadlineNanos).stream()
                        .map(one -> new GroupPartition(
                                queue.topic().name(),
                                one,
                                null,
                                queue.queue().settings().paused())))
                .sorted(Comparator.comparing(GroupPartition::topic)
                        .thenComparingInt(one -> one.standing().partition().number()))
                .toList();
    }

    /** Starts partitions of a group without members again at offsets, which are given by topic and partition. */
    public void reset(Caller caller, String name, Map<String, Map<Integer, Long>> offsets, long deadlineNanos) {
        Change change = caller.change(Operation.READ, Resource.group(name)).with("reset offsets");
        offsets.keySet().forEach(topic -> caller.requireTopic(Operation.READ, topic));
        QualifiedName group = caller.qualify(name);
        Map<String, @Nullable Fault> faults = new LinkedHashMap<>();
        var _ = change.getItems(
                () -> whileEmpty(group, deadlineNanos, () -> {
                    offsets.forEach((topic, some) -> reset(group, topic, some, faults, deadlineNanos));
                    return true;
                }),
                done -> Audit.Result.joined(
                        faults.entrySet().stream().map(one -> Audit.Result.of(one.getKey(), one.getValue()))));
        for (Fault fault : faults.values()) {
            if (fault != null) {
                throw fault.asException();
            }
        }
    }

    /** @param faults receives the result of each partition, or the fault of the whole topic */
    private void reset(
            QualifiedName group,
            String topic,
            Map<Integer, Long> offsets,
            Map<String, @Nullable Fault> faults,
            long deadlineNanos) {
        try {
            for (PositionStanding result : queues.reset(prepare(group, topic, deadlineNanos), offsets, deadlineNanos)) {
                faults.put(topic + "/" + result.partition().number(), result.fault());
            }
        } catch (FaultException e) {
            faults.put(topic, e.fault());
        }
    }

    /** Deletes the queues of a group without members on some topics. Returns the ids of those that had one, by name. */
    public Map<String, UUID> deleteOffsets(Caller caller, String name, Set<String> topics, long deadlineNanos) {
        Change change = caller.change(Operation.DELETE, Resource.group(name)).with("delete offsets");
        topics.forEach(topic -> caller.requireTopic(Operation.READ, topic));
        QualifiedName group = caller.qualify(name);
        return change.getItems(
                () -> whileEmpty(group, deadlineNanos, () -> {
                    Map<String, UUID> deleted = new HashMap<>();
                    for (Named queue : queues.of(group)) {
                        if (topics.contains(queue.topic().name())) {
                            queues.delete(queue, deadlineNanos);
                            deleted.put(queue.topic().name(), queue.topic().id());
                        }
                    }
                    return deleted;
                }),
                deleted -> Audit.Result.joined(topics.stream()
                        .map(topic -> deleted.containsKey(topic)
                                ? Audit.Result.allowed(topic)
                                : Audit.Result.failed(topic))));
    }

    private <T> T whileEmpty(QualifiedName name, long deadlineNanos, Supplier<T> change) {
        return link.suspended(name, deadlineNanos, () -> {
            ClassicLink.Members members = link.members(groups.get(name), deadlineNanos);
            if (members == null || !isShare(members)) {
                throw otherKind(name);
            }
            if (members.group().getMembersCount() > 0) {
                throw Faults.failed(
                        ErrorCode.GROUP_HAS_MEMBERS,
                        GroupName.resource(name),
                        "The share group has members. Stop them before you change its offsets.");
            }
            return change.get();
        });
    }

    /** Returns the fault for a group that is no share group, and cannot become one. */
    public static FaultException otherKind(QualifiedName name) {
        return Faults.failed(
                ErrorCode.UNKNOWN_GROUP,
                GroupName.resource(name),
                "The group is not a share group. Delete it, or use another group name.");
    }
}
