package io.millrace.mirror.control;

import com.google.common.base.Suppliers;
import com.google.common.collect.Maps;
import com.google.common.collect.Multimaps;
import com.google.common.collect.Sets;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.RequestWorkers;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Steps;
import io.millrace.broker.name.GroupName;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.MirrorPartitionOffsets;
import io.millrace.internal.v1.MirrorPartitionOffsets.Offset;
import io.millrace.internal.v1.MirrorPartitionOffsets.Origin;
import io.millrace.mirror.control.TargetGroups.Coverage;
import io.millrace.mirror.source.MirrorSource.Committed;
import io.millrace.mirror.source.SourceCluster;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import io.millrace.replication.state.mirror.MirrorCommand.MirrorPositions;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Copies the offsets and configs of a link's groups, and creates the groups that are missing. The shards decide what is stored:
 * they limit an offset to the log end, and keep a position that is in use here. Used by one thread at a time; blocks.
 */
final class GroupCopy {
    private final LinkServices services;
    private final LinkEntry link;
    private final long term;

    /** A hash of the positions that were last stored for each group, so that an idle group causes no writes. */
    private final Map<String, HashCode> stored = new ConcurrentHashMap<>();

    /** The configs that were last copied. Only these are removed here when the source no longer has them. */
    private final Map<String, Set<String>> copiedSettings = new ConcurrentHashMap<>();

    /** @param term of the metadata's leader; shards refuse offsets from an earlier one */
    GroupCopy(LinkServices services, LinkEntry link, long term) {
        this.services = services;
        this.link = link;
        this.term = term;
    }

    /**
     * Returns the faults of the groups that were not copied completely. A group that fails delays no other.
     *
     * @param source reads the source's topics again, before an offset is deleted
     */
    Map<String, Fault> copy(LinkPlan plan, List<Topic> topics, GroupSides sides, Supplier<SourceCluster> source) {
        Supplier<ItemResult<LinkPlan>> latest =
                Suppliers.memoize(() -> ItemResult.attempt(() -> new LinkPlan(link, plan.image(), source.get())));
        Predicate<Topic> isAtSource = topic -> latest.get().get().sourceOf(topic) != null;
        Set<String> all =
                Sets.union(sides.source().keySet(), sides.settings().values().keySet());
        stored.keySet().retainAll(all);
        copiedSettings.keySet().retainAll(all);
        Set<String> sourceNames = LinkPlan.sourceNames(topics);
        List<String> names = List.copyOf(all);
        List<ItemResult<String>> results = RequestWorkers.each(names, name -> {
            if (sides.source().containsKey(name)) {
                copyOffsets(plan, topics, sides, name, isAtSource);
            }
            if (sides.settings().values().containsKey(name) && sides.mayRead(name, sourceNames)) {
                copySettings(plan, sides, name);
            }
            return name;
        });
        Map<String, Fault> faults = new HashMap<>();
        for (int i = 0; i < names.size(); i++) {
            Fault fault = results.get(i).fault();
            if (fault != null) {
                faults.put(names.get(i), fault);
            }
        }
        return faults;
    }

    private void copySettings(LinkPlan plan, GroupSides sides, String name) {
        TargetGroups.Entry here = sides.target().get(name);
        if (here.isInUse() || sides.target().coverage() != Coverage.COMPLETE) {
            return;
        }
        Map<String, String> wanted = sides.validSettings(plan, name);
        Map<String, @Nullable String> changes = new HashMap<>();
        copiedSettings.getOrDefault(name, Set.of()).forEach(key -> changes.put(key, null));
        changes.putAll(wanted);
        changes.entrySet()
                .removeIf(change -> Objects.equals(
                        change.getValue(), here.group().getSettingsMap().get(change.getKey())));
        if (!changes.isEmpty()) {
            services.groups()
                    .settings()
                    .alter(Caller.BROKER.in(link.namespace()), name, changes, false, services.deadline());
        }
        copiedSettings.put(name, wanted.keySet());
    }

    private void copyOffsets(
            LinkPlan plan, List<Topic> topics, GroupSides sides, String name, Predicate<Topic> isAtSource) {
        if (!sides.obstacle(plan, name).isEmpty()) {
            return;
        }
        SourceGroup there = sides.there(name);
        // Kafka also omits the offsets of a share group whose state is unavailable.
        boolean mayDelete = sides.target().coverage() == Coverage.COMPLETE && (!there.isShare() || there.isAbsent());
        List<StoredPosition> positions = new ArrayList<>();
        for (Topic topic : topics) {
            there.offsetsIn(LinkPlan.origin(topic).name()).forEach((number, committed) -> {
                if (number < topic.partitions().size()) {
                    positions.add(position(new PartitionId(topic.id(), number), committed));
                }
            });
            // The source also omits the offsets in a topic that was just deleted or hidden. A failover needs those.
            Set<Integer> stale = sides.stale(plan, name, topic);
            if (mayDelete && !stale.isEmpty() && isAtSource.test(topic)) {
                stale.forEach(
                        number -> positions.add(new StoredPosition(new PartitionId(topic.id(), number), -1, -1, "")));
            }
        }
        // No group waits for a partition whose leader has not responded.
        boolean isPartial = positions.removeIf(position -> !sides.target().isReachable(position.partition()));
        TargetGroups.Entry here = sides.target().get(name);
        List<StoredPosition> changed = positions.stream()
                .filter(position -> isOutdated(sides.target(), here, position))
                .toList();
        HashCode hash = Hashing.murmur3_128().hashUnencodedChars(positions.toString());
        QualifiedName qualified = link.namespace().qualify(name);
        if (there.isShare()) {
            writeShares(qualified, changed);
        } else if (!positions.isEmpty() && (!changed.isEmpty() || !hash.equals(stored.get(name)))) {
            stored.remove(name);
            write(qualified, positions);
            stored.put(name, hash);
        }
        if (isPartial) {
            throw noLeader(qualified);
        }
    }

    private static boolean isOutdated(TargetGroups target, TargetGroups.Entry here, StoredPosition wanted) {
        Offset known = here.offsets()
                .get(wanted.partition().topic(), wanted.partition().number());
        MirrorPartitionOffsets log = target.partitions().get(wanted.partition());
        if (known == null || log == null || wanted.position() < 0) {
            return true;
        }
        long nearest = Math.min(log.getLogEnd(), Math.max(wanted.position(), log.getLogStart()));
        return known.getOrigin() == Origin.COPIED && Math.max(known.getOffset(), log.getLogStart()) != nearest;
    }

    private static StoredPosition position(PartitionId partition, Committed committed) {
        // A source may permit longer metadata. The offset is more important.
        boolean fits = committed.metadata().getBytes(StandardCharsets.UTF_8).length <= Position.MAX_METADATA_BYTES;
        return new StoredPosition(
                partition, committed.offset(), committed.leaderEpoch(), fits ? committed.metadata() : "");
    }

    private void writeShares(QualifiedName name, List<StoredPosition> positions) {
        Multimaps.index(positions, one -> one.partition().topic()).asMap().forEach((topic, some) -> {
            Map<Integer, Long> offsets = some.stream()
                    .filter(one -> one.position() >= 0)
                    .collect(Collectors.toMap(one -> one.partition().number(), StoredPosition::position));
            services.groups().shareCopies().copy(name, topic, offsets, services.deadline());
        });
    }

    private void write(QualifiedName name, List<StoredPosition> positions) {
        UUID group = create(name);
        Router router = services.commands().router();
        var accepted = router.await(
                services.deadline(),
                scope -> router.byLeader(
                        scope,
                        positions,
                        one -> CallTarget.partition(one.partition()),
                        CallPolicy.QUICK_FAILOVER,
                        (leader, some) -> store(leader, group, name, some)));
        if (ItemResult.orThrow(accepted).containsValue(false)) {
            throw noLeader(name);
        }
    }

    private static FaultException noLeader(QualifiedName name) {
        return Faults.unavailable(GroupName.resource(name), "A partition has no leader here, or is being changed.");
    }

    private UUID create(QualifiedName name) {
        UUID id = new UUID(services.random().nextLong(), services.random().nextLong());
        return services.commands()
                .execute(
                        image -> image.homeShard(name),
                        new ShardCommand.CreateGroup(name.key(), id),
                        GroupName.resource(name),
                        services.deadline())
                .group()
                .id();
    }

    /** Returns for each position whether the shard has accepted it. */
    private CompletableFuture<Map<StoredPosition, ItemResult<Boolean>>> store(
            Destination leader, UUID group, QualifiedName name, List<StoredPosition> positions) {
        Set<PartitionId> refused = new HashSet<>();
        return Steps.inOrder(
                        MirrorPositions.split(group, term, positions),
                        command -> services.commands()
                                .submitAt(leader, command, GroupName.resource(name))
                                .thenAccept(copied -> refused.addAll(copied.refused())))
                .thenApply(done -> Maps.toMap(positions, one -> ItemResult.of(!refused.contains(one.partition()))));
    }
}
