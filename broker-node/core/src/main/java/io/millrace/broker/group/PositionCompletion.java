package io.millrace.broker.group;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.Lists;
import com.google.common.collect.Sets;
import com.google.common.util.concurrent.Striped;
import com.google.common.util.concurrent.Uninterruptibles;
import io.millrace.broker.group.HomeGroups.HomeGroup;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.PositionOrder;
import io.millrace.broker.metadata.routing.PositionStanding;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.Subscription;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores the {@linkplain TopicPositions missing positions} of the groups whose home shards this broker leads, because
 * retention sees only stored ones. They are missing after a Kafka group's first assignment or commit, after a topic has
 * grown, and in the data of earlier releases. Thread safe; one thread calls {@link #run}.
 */
public final class PositionCompletion {
    private static final Logger LOG = LoggerFactory.getLogger(PositionCompletion.class);
    private static final long GROUP_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final int MAX_NOTED = 100_000;

    private final HomeGroups groups;
    private final GroupPositions positions;
    private final LongSupplier nanos;
    private final Striped<Lock> locks = Striped.lazyWeakLock(1 << 10);

    /** The groups to complete, by name, each with the topics that it has begun to read. */
    private final Map<QualifiedName, Set<UUID>> due = new ConcurrentHashMap<>();

    /** Keeps further commits on a topic from making their group due again. */
    private final Cache<Reading, Boolean> noted =
            CacheBuilder.newBuilder().maximumSize(MAX_NOTED).build();

    /** The metadata of the last run. */
    private ClusterImage seen = ClusterImage.EMPTY;

    /** The topics that have grown, and whose groups were not checked yet. */
    private final Set<UUID> growing = new HashSet<>();

    private record Reading(UUID group, UUID topic) {}

    PositionCompletion(HomeGroups groups, GroupPositions positions, LongSupplier nanos) {
        this.groups = groups;
        this.positions = positions;
        this.nanos = nanos;
    }

    /** Notes that a group reads a topic. Does not block. */
    void reads(QualifiedName name, UUID group, UUID topic) {
        Reading reading = new Reading(group, topic);
        if (noted.getIfPresent(reading) == null) {
            noted.put(reading, true);
            schedule(name, Set.of(topic));
        }
    }

    /** Notes that a group may lack positions on the topics that it reads. Does not block. */
    void lacksPositions(QualifiedName name) {
        schedule(name, Set.of());
    }

    /** Notes that a group has stopped reading a topic. The caller has the group's lock. */
    void forget(HomeGroup group, UUID topic) {
        noted.invalidate(new Reading(group.id(), topic));
        due.computeIfPresent(group.name(), (name, topics) -> Set.copyOf(Sets.difference(topics, Set.of(topic))));
    }

    private void schedule(QualifiedName name, Set<UUID> topics) {
        due.merge(name, topics, (some, more) -> Set.copyOf(Sets.union(some, more)));
    }

    /** Runs a change of a group's set of positions, so that none is created for a topic or group that is being deleted. */
    void locked(HomeGroup group, long deadlineNanos, Runnable change) {
        Lock lock = locks.get(group.id());
        if (!Uninterruptibles.tryLockUninterruptibly(lock, Duration.ofNanos(deadlineNanos - nanos.getAsLong()))) {
            throw Faults.failed(
                    ErrorCode.GROUP_NOT_READY,
                    group.resource(),
                    "Another request is changing the group's offsets. Try again.");
        }
        try {
            change.run();
        } finally {
            lock.unlock();
        }
    }

    /** Creates the missing positions of a live group on a topic, as {@link GroupPositions#begin} does. Blocks. */
    void begin(HomeGroup group, Topic topic, Subscription.Start start, long value, long deadlineNanos) {
        locked(group, deadlineNanos, () -> {
            if (!group.isLive()) {
                throw Faults.failed(
                        ErrorCode.GROUP_NOT_READY, group.resource(), "The group is being deleted. Try again.");
            }
            positions.begin(group.id(), topic, group.subscription(topic), start, value, deadlineNanos);
        });
    }

    /** Completes the groups that are due, and those of topics that have grown. Blocks. */
    public void run() {
        ClusterImage image = groups.partitions().image();
        noteGrowth(image);
        // Added partitions are in the metadata before their shards have them.
        if (growing.removeIf(id -> !isPending(image.topic(id)))) {
            findIncomplete();
        }
        for (QualifiedName name : List.copyOf(due.keySet())) {
            try {
                HomeGroup group = groups.get(name);
                long deadlineNanos = nanos.getAsLong() + GROUP_NANOS;
                locked(group, deadlineNanos, () -> complete(group, deadlineNanos));
            } catch (FaultException e) {
                // The periodic check of the lag finds the group again, at whichever broker coordinates it then.
                LOG.debug("Failed to create the missing offsets of group {}: {}", name, e.getMessage());
                due.remove(name);
            }
        }
    }

    private void noteGrowth(ClusterImage image) {
        for (UUID id : image.topics().differingFrom(seen.topics())) {
            Topic earlier = seen.topic(id);
            Topic now = image.topic(id);
            if (earlier != null
                    && now != null
                    && earlier.partitions().size() < now.partitions().size()) {
                growing.add(id);
            }
        }
        seen = image;
    }

    private static boolean isPending(@Nullable Topic topic) {
        return topic != null && topic.isPending();
    }

    private void findIncomplete() {
        List<HomeGroup> all = groups.all();
        PositionSurvey survey = positions.survey(Lists.transform(all, HomeGroup::id));
        for (HomeGroup group : all) {
            if (!orders(group, survey.next(nanos.getAsLong() + GROUP_NANOS), Set.of())
                    .isEmpty()) {
                lacksPositions(group.name());
            }
        }
    }

    private void complete(HomeGroup group, long deadlineNanos) {
        Set<UUID> topics = Objects.requireNonNullElse(due.remove(group.name()), Set.of());
        if (group.isLive()) {
            PositionSurvey.Found found = positions.survey(List.of(group.id())).next(deadlineNanos);
            List<PositionStanding> made = positions.carryOut(group.id(), orders(group, found, topics), deadlineNanos);
            if (!found.silent().isEmpty() || made.stream().anyMatch(one -> one.fault() != null)) {
                // The next assignment or commit tries again.
                topics.forEach(topic -> noted.invalidate(new Reading(group.id(), topic)));
            }
        }
    }

    private static List<PositionOrder> orders(HomeGroup group, PositionSurvey.Found found, Set<UUID> topics) {
        return TopicPositions.of(group, found.image(), found.standings(), topics).stream()
                .filter(one -> isDue(group, one, topics))
                .flatMap(one -> one.completing(PositionOrder.Kind.OPEN).stream())
                .filter(order -> found.fault(order.partition()) == null)
                .toList();
    }

    /** A link sets the positions of a mirror. A first claim may be creating the other positions with its own start. */
    private static boolean isDue(HomeGroup group, TopicPositions one, Set<UUID> topics) {
        return !one.topic().mode().isMirrored()
                && (one.wasRead()
                        || topics.contains(one.topic().id())
                        || group.group().kind() == Group.Kind.CLASSIC);
    }
}
