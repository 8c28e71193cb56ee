package io.millrace.mirror.control;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Multimaps;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.routing.Groups;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Parallel;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Route;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.MirrorPartitionState;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import io.millrace.replication.state.mirror.MirrorCommand.MirrorPositions;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Copies the offsets of a link's groups, and creates the groups that are missing. The shards decide what is stored: they limit an
 * offset to the log end, and keep a position that is in use here. Used by one thread at a time; blocks.
 */
final class GroupCopy {
    private static final int GROUPS_AT_ONCE = 200;

    private final LinkServices services;
    private final LinkEntry link;
    private final MirrorSource source;
    private final long term;

    /** A hash of each group's offsets that were stored without being limited, so that an idle group causes no writes. */
    private Map<String, HashCode> stored = Map.of();

    /**
     * The groups that have had offsets in a mirrored topic, until they have none at all. A source omits a group from its
     * list while it elects the group's coordinator, and a promotion would then keep outdated offsets.
     */
    private final Set<String> seen = new HashSet<>();

    enum Scope {
        /** The groups whose offsets have changed at the source. */
        CHANGED,
        /** All groups, since their positions may have been deleted here. */
        ALL,
        /** All groups, after the transactions that are committing offsets have ended. */
        FINAL
    }

    /**
     * @param groups the number of groups with offsets, by the ids of topics
     * @param problem why a group was not copied; empty: all were
     */
    record Result(Map<UUID, Integer> groups, String problem) {}

    private record Offsets(String group, List<StoredPosition> positions) {
        HashCode hash() {
            return Hashing.murmur3_128().hashUnencodedChars(positions.toString());
        }
    }

    /** @param term of the metadata's leader; shards refuse offsets from an earlier one */
    GroupCopy(LinkServices services, LinkEntry link, MirrorSource source, long term) {
        this.services = services;
        this.link = link;
        this.source = source;
        this.term = term;
    }

    /** Returns the source's groups that the link copies. */
    List<String> names() {
        return link.groups().isEmpty()
                ? List.of()
                : Stream.concat(source.groups().stream().filter(link::matchesGroup), seen.stream())
                        .distinct()
                        .toList();
    }

    /** A group that fails delays no other. */
    Result copy(List<Topic> topics, Scope scope) {
        List<String> names = topics.isEmpty() ? List.of() : names();
        Map<String, Topic> bySourceName =
                Maps.uniqueIndex(topics, topic -> LinkPlan.origin(topic).name());
        var states = services.states().of(names.isEmpty() ? List.of() : topics);
        Map<String, HashCode> known = scope == Scope.CHANGED ? stored : Map.of();
        Map<String, HashCode> next = new HashMap<>();
        Map<UUID, Integer> counts = new HashMap<>();
        SortedMap<String, String> problems = new TreeMap<>();
        for (List<String> some : Lists.partition(names, GROUPS_AT_ONCE)) {
            var read = source.offsets(some, false);
            problems.putAll(read.problems());
            seen.removeAll(Maps.filterValues(read.values(), Map::isEmpty).keySet());
            if (scope == Scope.FINAL) {
                // The transactions of a group that reads only other topics must not delay these.
                read = source.offsets(
                        Maps.filterValues(
                                        read.values(),
                                        offsets -> !positions(offsets, bySourceName)
                                                .isEmpty())
                                .keySet(),
                        true);
                problems.putAll(read.problems());
            }
            List<Offsets> all = read.values().entrySet().stream()
                    .map(group -> new Offsets(group.getKey(), positions(group.getValue(), bySourceName)))
                    .filter(group -> !group.positions().isEmpty())
                    .toList();
            List<ItemResult<Boolean>> results =
                    Parallel.each(all, group -> group.hash().equals(known.get(group.group())) || write(group, states));
            for (int i = 0; i < all.size(); i++) {
                Offsets group = all.get(i);
                seen.add(group.group());
                Fault fault = results.get(i).fault();
                if (fault != null) {
                    problems.put(group.group(), fault.message());
                } else if (results.get(i).get()) {
                    next.put(group.group(), group.hash());
                }
                group.positions().stream()
                        .map(one -> one.partition().topic())
                        .distinct()
                        .forEach(id -> counts.merge(id, 1, Integer::sum));
            }
        }
        stored = next;
        return new Result(counts, problems.isEmpty() ? "" : describe(problems));
    }

    private static String describe(SortedMap<String, String> problems) {
        return "The offsets of " + problems.size() + " group(s) cannot be copied. For "
                + GroupName.resource(problems.firstKey()) + ": " + problems.get(problems.firstKey());
    }

    private static List<StoredPosition> positions(
            Map<SourcePartition, MirrorSource.Committed> offsets, Map<String, Topic> topics) {
        List<StoredPosition> positions = new ArrayList<>();
        offsets.forEach((partition, committed) -> {
            Topic topic = topics.get(partition.topic());
            if (topic != null && partition.number() < topic.partitions().size() && committed.offset() >= 0) {
                // A source may permit longer metadata. The offset is more important.
                boolean fits =
                        committed.metadata().getBytes(StandardCharsets.UTF_8).length <= Position.MAX_METADATA_BYTES;
                positions.add(new StoredPosition(
                        new PartitionId(topic.id(), partition.number()),
                        committed.offset(),
                        committed.leaderEpoch(),
                        fits ? committed.metadata() : ""));
            }
        });
        positions.sort(
                Comparator.comparing((StoredPosition one) -> one.partition().topic())
                        .thenComparing(one -> one.partition().number()));
        return positions;
    }

    /**
     * Leaves out partitions whose leaders have not responded, and fails for them at the end, so that no group waits for them.
     *
     * @return whether all offsets are within the logs here
     */
    private boolean write(Offsets offsets, Map<UUID, SortedMap<Integer, MirrorPartitionState>> states) {
        QualifiedName name = link.namespace().qualify(offsets.group());
        UUID group = create(name);
        List<StoredPosition> reachable = new ArrayList<>();
        boolean isWithin = true;
        for (StoredPosition position : offsets.positions()) {
            MirrorPartitionState state = Objects.requireNonNull(
                            states.get(position.partition().topic()))
                    .get(position.partition().number());
            if (state != null) {
                reachable.add(position);
                isWithin &= position.position() <= state.getLogEnd();
            }
        }
        long deadline = services.deadline();
        int copied =
                services.commands().router().run(deadline, image -> store(image, group, name, reachable, deadline));
        if (copied < offsets.positions().size()) {
            throw Faults.unavailable(GroupName.resource(name), "A partition has no leader here, or is being changed.");
        }
        return isWithin;
    }

    private UUID create(QualifiedName name) {
        Groups.checkName(name, services.image());
        UUID id = new UUID(services.random().nextLong(), services.random().nextLong());
        Group group = services.commands()
                .execute(
                        image -> image.homeShard(name),
                        new ShardCommand.CreateGroup(name.key(), id),
                        GroupName.resource(name),
                        services.deadline())
                .group();
        if (group.state() != Group.State.LIVE || group.kind() == Group.Kind.SHARE) {
            throw Faults.failed(
                    ErrorCode.GROUP_NOT_READY,
                    GroupName.resource(name),
                    "The group here is a share group, or is being deleted.");
        }
        return group.id();
    }

    /** Returns the number of positions that the shards have accepted. */
    private int store(
            ClusterImage image, UUID group, QualifiedName name, List<StoredPosition> positions, long deadlineNanos) {
        int accepted = positions.size();
        for (var shard : Multimaps.index(positions, one -> Partitions.shardOf(image, one.partition()))
                .asMap()
                .entrySet()) {
            for (MirrorPositions command : MirrorPositions.split(group, term, List.copyOf(shard.getValue()))) {
                accepted -= services.commands()
                        .execute(new Route(shard.getKey(), image), command, GroupName.resource(name), deadlineNanos)
                        .refused()
                        .size();
            }
        }
        return accepted;
    }
}
