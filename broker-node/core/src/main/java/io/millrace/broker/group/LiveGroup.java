package io.millrace.broker.group;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.coordinator.CoordinatorThread.Timer;
import io.millrace.broker.coordinator.Tenure;
import io.millrace.broker.group.state.GroupAction;
import io.millrace.broker.group.state.GroupEvent;
import io.millrace.broker.group.state.GroupState;
import io.millrace.broker.group.state.GroupView;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.PositionOrder;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.name.QualifiedName;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.CommandOutcome;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.Ownership;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.Subscription;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A group that this broker coordinates, in one tenure of its slot. It executes the actions of its
 * {@link GroupState}. Owned by the coordinator's thread.
 */
final class LiveGroup {
    private static final Logger LOG = LoggerFactory.getLogger(LiveGroup.class);
    private static final long PROPOSAL_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long RIGHTS_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** Maximum age of the measured lag when partitions are assigned by lag. */
    private static final long MEASURE_NANOS = TimeUnit.SECONDS.toNanos(20);

    final Group group;
    final Tenure tenure;
    private final Shard home;
    private final CoordinatorThread thread;
    private final Partitions partitions;
    private final GroupPositions positions;
    private final GroupMemory.Account memory;
    private final Consumer<LiveGroup> onIdle;
    private final GroupState state;
    private final Timer tick;
    private final Timer rightsCheck;
    private final Timer nextRefresh;
    private final Map<Long, MemberListener> lines = new HashMap<>();

    /** Partitions on which the group is known to have a position. */
    private final Set<PartitionId> opened = new HashSet<>();

    /** Completes when no position is being created; null: none is being created. */
    private @Nullable CompletableFuture<Void> opening;

    private boolean isMeasuring;

    private boolean isOver;

    /** @param onIdle called when nothing is left to coordinate */
    LiveGroup(
            Group group,
            Tenure tenure,
            long sessionNanos,
            CoordinatorThread thread,
            Partitions partitions,
            GroupPositions positions,
            GroupMemory.Account memory,
            Consumer<LiveGroup> onIdle) {
        this.group = group;
        this.home = tenure.term().shard();
        this.tenure = tenure;
        this.thread = thread;
        this.partitions = partitions;
        this.positions = positions;
        this.memory = memory;
        this.onIdle = onIdle;
        this.tick = thread.timer(() -> on(new GroupEvent.Tick()));
        this.rightsCheck = thread.timer(this::checkRights);
        this.nextRefresh = thread.timer(this::refresh);
        List<Ownership> owners = home.groups().owners(group.id());
        owners.stream().filter(one -> one.epoch() > 0).map(Ownership::partition).forEach(opened::add);
        this.state = new GroupState(owners, home.groups().instances(group.id()), sessionNanos, thread.nanos());
        name(partitions.image());
        on(new GroupEvent.Tick());
    }

    /**
     * Returns false until the metadata is replayed or every topic has its name. A member receives its partitions with topic
     * names and gives up those without one, so it must reconnect later.
     */
    boolean knowsTopics() {
        boolean isCurrent = partitions.isCurrent(); // before the image, which is then at least as new
        name(partitions.image());
        return isCurrent || state.unnamed().isEmpty();
    }

    void joined(long stream, MemberListener line, GroupEvent.Joined event) {
        lines.put(stream, line);
        rightsCheck.schedule(RIGHTS_NANOS);
        on(event);
        refresh();
        if (!isMeasuring) {
            measure();
        }
    }

    /** Handles an event of a member; ignored if its stream has ended. */
    void received(long stream, GroupEvent event) {
        MemberListener line = lines.get(stream);
        if (line != null) {
            on(event);
            line.next();
            reportIfIdle();
        }
    }

    void broken(long stream) {
        MemberListener line = lines.remove(stream);
        if (line != null) {
            // A revoked member does not come back: its partitions need not wait for it.
            on(line.isAllowed() ? new GroupEvent.Broken(stream) : new GroupEvent.Left(stream));
            reportIfIdle();
        }
    }

    /** Removes the members whose users may not read in the group any more. */
    private void checkRights() {

        Map.copyOf(lines).forEach((stream, line) -> {
            if (!line.isAllowed()) {
                LOG.info(
                        "Removing a member from group {}: its user is no longer authorized to read from the group",
                        qualifiedName());
                on(new GroupEvent.Left(stream));
            }
        });
        if (!isOver && !lines.isEmpty()) {
            rightsCheck.schedule(RIGHTS_NANOS);
        }
        reportIfIdle();
    }

    private void reportIfIdle() {
        if (!isOver && opening == null && state.isIdle()) {
            onIdle.accept(this);
        }
    }

    void on(GroupEvent event) {
        if (!isOver) {
            state.limitSessions(memory.maxSessionNanos());
            List<GroupAction> actions = state.on(event, thread.nanos());
            memory.settle(state.heapBytes());
            actions.forEach(this::act);
        }
    }

    private void act(GroupAction action) {
        switch (action) {
            case GroupAction.Message message -> {
                MemberListener line = lines.get(message.stream());
                if (line != null) {
                    line.deliver(message);
                }
            }
            case GroupAction.End end -> {
                MemberListener line = lines.remove(end.stream());
                if (line != null) {
                    line.end();
                }
            }
            case GroupAction.WakeAt wake -> tick.reschedule(wake.nanos() - thread.nanos());
            case GroupAction.Propose proposal -> propose(proposal);
            case GroupAction.NoteInstance note -> {
                var _ = home.execute(
                        new ShardCommand.NameInstance(
                                group.id(),
                                note.name(),
                                note.member(),
                                TimeUnit.NANOSECONDS.toMillis(note.sessionTimeoutNanos())),
                        thread.deadline(PROPOSAL_NANOS));
            }
        }
    }

    private void propose(GroupAction.Propose proposal) {
        thread.whenComplete(
                home.execute(
                        new ShardCommand.SetOwners(group.id(), proposal.owners(), proposal.gone()),
                        thread.deadline(PROPOSAL_NANOS)),
                (result, failure) -> decided(proposal.proposal(), result, failure));
    }

    private void decided(long proposal, @Nullable CommandOutcome<?> result, @Nullable Throwable failure) {
        if (result != null && result.result() instanceof ShardCommand.OwnersSet set) {
            on(new GroupEvent.Decided(proposal, set.standing()));
            reportIfIdle();
            return;
        }
        // A group that is being deleted refuses; the deletion also ends this object.
        LOG.debug(
                "Failed to commit the partition assignment of group {}: {}",
                qualifiedName(),
                result != null ? result.refusal() : failure);
        on(new GroupEvent.Lost(proposal));
    }

    /** Updates the partitions from the metadata and from the members' subscriptions. */
    void refresh() {
        if (isOver || tenure.wasFenced()) {
            return;
        }
        boolean isCurrent = partitions.isCurrent(); // read before the image, which is then at least as new
        ClusterImage image = partitions.image();
        forgetTopics(image, isCurrent);
        name(image);
        if (state.hasRacks()) {
            on(new GroupEvent.Placed(racks(image)));
        }
        if (opening != null) {
            return;
        }
        List<PositionOrder> orders = missing(image);
        if (orders.isEmpty()) {
            return;
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        opening = done;
        positions.open(
                group.id(),
                orders,
                standings -> thread.run(() -> {
                    opening = null;
                    done.complete(null);
                    opened(image, orders, standings);
                }));
    }

    /**
     * Sets the names of topics. The image may not contain all of them yet: after a restart it is older than the groups.
     */
    private void name(ClusterImage image) {
        Map<UUID, String> names = new HashMap<>();
        for (UUID id : state.unnamed()) {
            Topic topic = image.topic(id);
            if (topic != null) {
                names.put(id, topic.name());
            }
        }
        if (!names.isEmpty()) {
            on(new GroupEvent.Named(names));
        }
    }

    /**
     * Returns the racks of the partitions' leaders. The first replica of a shard is its leader, except for a while
     * after a failure.
     */
    private Map<PartitionId, String> racks(ClusterImage image) {
        Map<PartitionId, String> racks = new HashMap<>();
        for (PartitionId partition : opened) {
            Partitions.findShard(image, partition).ifPresent(shard -> racks.put(partition, image.rackOf(shard)));
        }
        return racks;
    }

    /** Measures the lag periodically, for as long as a member wants partitions to be assigned by lag. */
    private void measure() {
        isMeasuring = !isOver && state.isByLag();
        if (!isMeasuring) {
            return;
        }
        ClusterImage image = partitions.image();
        Set<Integer> shards = new HashSet<>();
        for (PartitionId partition : opened) {
            Partitions.findShard(image, partition).ifPresent(shards::add);
        }
        positions.lags(group.id(), image, shards, lags -> thread.run(() -> on(new GroupEvent.Measured(lags))));
        thread.after(MEASURE_NANOS, this::measure);
    }

    /**
     * Removes deleted topics. A topic that is missing in the image is deleted only if the image is current; otherwise
     * it is checked again later.
     */
    private void forgetTopics(ClusterImage image, boolean isCurrent) {
        Set<UUID> gone = opened.stream()
                .map(PartitionId::topic)
                .filter(id -> isGone(image, id))
                .collect(Collectors.toSet());
        if (gone.isEmpty()) {
            return;
        }
        if (isCurrent) {
            forget(gone);
        } else {
            nextRefresh.schedule(RETRY_NANOS);
        }
    }

    /** Removes the partitions of topics whose positions are deleted. */
    void forget(Set<UUID> topics) {
        opened.removeIf(partition -> topics.contains(partition.topic()));
        on(new GroupEvent.Closed(topics));
    }

    private QualifiedName qualifiedName() {
        return QualifiedName.ofKey(group.name());
    }

    private static boolean isGone(ClusterImage image, UUID id) {
        Topic topic = image.topic(id);
        return topic == null || topic.state() == Topic.State.DELETING;
    }

    /** Returns the orders for positions that are still missing. */
    private List<PositionOrder> missing(ClusterImage image) {
        List<PositionOrder> orders = new ArrayList<>();
        Map<String, Subscription> subscriptions = new HashMap<>();
        for (String name : state.topics()) {
            Topic topic = image.topic(qualifiedName().namespace().qualify(name));
            if (topic == null || topic.state() != Topic.State.LIVE) {
                continue;
            }
            for (int number = 0; number < topic.partitions().size(); number++) {
                PartitionId partition = new PartitionId(topic.id(), number);
                if (opened.contains(partition)) {
                    continue;
                }
                if (subscriptions.isEmpty()) {
                    home.groups().subscriptions(group.id()).forEach(one -> subscriptions.put(one.topic(), one));
                }
                orders.add(order(partition, subscriptions.get(name)));
            }
        }
        return orders;
    }

    private static PositionOrder order(PartitionId partition, @Nullable Subscription subscription) {
        return subscription == null || !subscription.covers(partition)
                ? new PositionOrder(
                        partition,
                        Subscription.Start.AT_START,
                        0,
                        PositionOrder.Kind.OPEN,
                        subscription != null && partition.topic().equals(subscription.topicId()))
                : new PositionOrder(partition, subscription.start(), subscription.value(), PositionOrder.Kind.OPEN);
    }

    private void opened(ClusterImage image, List<PositionOrder> orders, List<PositionStanding> made) {
        List<GroupEvent.OpenPartition> now = new ArrayList<>();
        for (PositionStanding one : made) {
            Topic topic = image.topic(one.partition().topic());
            if (one.fault() == null && topic != null) {
                opened.add(one.partition());
                now.add(new GroupEvent.OpenPartition(one.partition(), topic.name(), one.ownerEpoch()));
            }
        }
        on(new GroupEvent.Opened(now));
        int wanted = orders.size();
        if (now.size() == wanted) {
            refresh();
        } else {
            LOG.info(
                    "Initialized the offsets of group {} on {} of {} new partitions; will retry the others",
                    qualifiedName(),
                    now.size(),
                    wanted);
            nextRefresh.schedule(RETRY_NANOS);
        }
    }

    GroupView view() {
        return state.view(thread.nanos());
    }

    /** Ends coordination here, since another broker coordinates the group, or will. */
    void moved() {
        over();
        lines.values().forEach(MemberListener::moved);
        lines.clear();
    }

    /**
     * Ends the group, since it is being deleted. The future completes when no position is being created for it any
     * more.
     */
    CompletableFuture<Void> deleted() {
        on(new GroupEvent.Deleted());
        over();
        return opening == null ? CompletableFuture.completedFuture(null) : opening;
    }

    private void over() {
        isOver = true;
        memory.settle(0);
        tick.cancel();
    }
}
