package io.millrace.broker.metadata.scale;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.layout.Balance;
import io.millrace.broker.metadata.layout.Layout;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.error.ErrorCode;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.reassignment.ReassignmentCommand;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Begins, decides and deletes reassignments in a {@link ClusterImage}. Pure; changes are idempotent. */
public final class ReassignmentChanges {
    /**
     * Added to the leader epoch of a partition that moves. A broker with old metadata still announces the old base plus
     * the source's term, which keeps rising, and clients ignore a leader with a lower epoch.
     */
    public static final long EPOCH_GAP = ReassignmentCommand.EPOCH_GAP;

    /** Leaves room for the terms of the partition's last shard. */
    private static final long MAX_EPOCH_BASE = Integer.MAX_VALUE - (1 << 24);

    private ReassignmentChanges() {}

    /** Opens a reassignment, whose id is the new version. */
    public static Outcome begin(ClusterImage image, Reassignment.Request request) {
        Reassignment running = image.layout().reassignmentOf(request.source());
        if (running != null
                && running.request().equals(request)
                && running.outcome() != Reassignment.Outcome.CANCELLED) {
            return new Outcome.Unchanged();
        }
        Optional<String> refusal = checkTarget(image, request.target())
                .or(() -> checkShards(image, request))
                .or(() -> checkSlots(image, request))
                .or(() -> checkPartitions(image, request));
        if (refusal.isPresent()) {
            return Outcome.refused(ErrorCode.INVALID_REQUEST, "shard/" + request.source(), refusal.get());
        }
        TopicSet topics = image.topics();
        for (UUID id : byTopic(request.partitions()).keySet()) {
            Topic topic = Objects.requireNonNull(topics.get(id));
            topics = topics.with(
                    topic.withAffinity(topic.affinity().withFormerShards(Set.of(request.source(), request.target()))));
        }
        return Outcome.changed(image.next()
                .topics(topics)
                .layout(image.layout().with(request.open(image.version() + 1)))
                .build());
    }

    /** Returns why a shard cannot receive partitions or slots. */
    public static Optional<String> checkTarget(ClusterImage image, int id) {
        ShardEntry target = image.shards().get(id);
        return target != null && target.isActiveData()
                ? Optional.empty()
                : Optional.of("Shard " + id
                        + " is not an active data shard. To list the shards, run: millrace cluster balance");
    }

    private static Optional<String> checkShards(ClusterImage image, Reassignment.Request request) {
        if (request.source() == request.target()
                || (request.partitions().isEmpty() && request.slots().isEmpty())) {
            return Optional.of("The reassignment would move nothing.");
        }
        if (request.reason() != Reassignment.Reason.MANUAL && !image.layout().isBalancing()) {
            return Optional.of("Balancing is off.");
        }
        return Stream.of(request.source(), request.target())
                .filter(shard -> image.layout().reassignmentOf(shard) != null)
                .findFirst()
                .map(shard -> "Shard " + shard + " takes part in another reassignment. Try again when it has ended.");
    }

    private static Optional<String> checkSlots(ClusterImage image, Reassignment.Request request) {
        List<Integer> slots = request.slots();
        if (slots.size() > Reassignment.MAX_SLOTS || Set.copyOf(slots).size() < slots.size()) {
            return Optional.of(
                    "A reassignment can have at most " + Reassignment.MAX_SLOTS + " slots, each of them once.");
        }
        return slots.stream()
                .filter(slot -> slot < 0
                        || slot >= image.slots().size()
                        || image.slots().get(slot) != request.source())
                .findFirst()
                .map(slot -> "Slot " + slot + " is not in shard " + request.source() + ".");
    }

    private static Optional<String> checkPartitions(ClusterImage image, Reassignment.Request request) {
        List<PartitionId> partitions = request.partitions();
        Set<PartitionId> groups = new HashSet<>();
        for (PartitionId id : partitions) {
            Topic topic = image.topic(id.topic());
            if (topic == null
                    || id.number() >= topic.partitions().size()
                    || topic.partitions().get(id.number()).shard() != request.source()) {
                return Optional.of("Partition " + id + " is not in shard " + request.source() + ".");
            }
            if (topic.isPending()) {
                return Optional.of("Partitions of topic " + topic.name()
                        + " are being created or deleted. Try again in a moment.");
            }
            if (request.reason() != Reassignment.Reason.MANUAL && topic.balance() != Balance.ON) {
                return Optional.of("Topic " + topic.name() + " is excluded from balancing.");
            }
            if (topic.partitions().get(id.number()).epochBase() + EPOCH_GAP > MAX_EPOCH_BASE) {
                return Optional.of("Partition " + id.number() + " of topic " + topic.name()
                        + " has used up its leader epochs, and cannot move again.");
            }
            groups.add(topic.colocationKey(id.number()));
        }
        if (partitions.size() > Reassignment.MAX_PARTITIONS && groups.size() > 1) {
            return Optional.of("A reassignment can have at most " + Reassignment.MAX_PARTITIONS
                    + " partitions, or one colocation group.");
        }
        boolean isWhole = Set.copyOf(partitions).size() == partitions.size()
                && Colocation.wholeGroups(image, partitions).size() == partitions.size();
        return isWhole
                ? Optional.empty()
                : Optional.of("A reassignment must list each partition of its colocation groups once.");
    }

    /**
     * Gives the partitions and slots to the target. Refused after a cancellation.
     *
     * @param sourceTerm the Raft term in which the source fenced them
     */
    public static Outcome commit(ClusterImage image, long id, long sourceTerm) {
        Reassignment open = image.layout().reassignment(id);
        if (open == null || open.outcome() == Reassignment.Outcome.CANCELLED) {
            return refused(id, "Reassignment " + id + " was cancelled, or has ended.");
        }
        if (!open.isOpen()) {
            return new Outcome.Unchanged();
        }
        TopicSet topics = image.topics();
        int highestBase = 0;
        for (Map.Entry<UUID, List<PartitionId>> moved :
                byTopic(open.partitions()).entrySet()) {
            Topic topic = topics.get(moved.getKey());
            if (topic == null) {
                continue;
            }
            List<Topic.Partition> partitions = new ArrayList<>(topic.partitions());
            for (PartitionId partition : moved.getValue()) {
                Topic.Partition before = partitions.get(partition.number());
                int base = Math.toIntExact(before.epochBase() + sourceTerm + EPOCH_GAP);
                highestBase = Math.max(highestBase, base);
                partitions.set(
                        partition.number(),
                        new Topic.Partition(
                                before.keys(), before.parents(), List.of(new Topic.Link(open.target(), 0, base))));
            }
            topics = topics.with(topic.withPartitions(partitions));
        }
        List<Integer> slots = new ArrayList<>(image.slots());
        open.slots().forEach(slot -> slots.set(slot, open.target()));
        Layout layout = image.layout()
                .with(open.decided(Reassignment.Outcome.COMMITTED, image.version() + 1))
                .withArrival(open.target(), image.version() + 1)
                .withEpochFloor(highestBase);
        return Outcome.changed(image.next()
                .topics(topics)
                .slots(List.copyOf(slots))
                .layout(layout)
                .build());
    }

    /** Leaves the partitions and slots with the source. Has no effect after a commit. */
    public static Outcome cancel(ClusterImage image, long id, String cause) {
        Reassignment known = image.layout().reassignment(id);
        return known == null || !known.isOpen()
                ? new Outcome.Unchanged()
                : with(image, image.layout().cancelling(open -> open.id() == id, image.version() + 1, cause));
    }

    /** Records that a shard has applied the outcome. The second confirmation deletes the reassignment. */
    public static Outcome confirm(ClusterImage image, long id, int shard) {
        Reassignment known = image.layout().reassignment(id);
        if (known == null || known.confirmed().contains(shard)) {
            return new Outcome.Unchanged();
        }
        if (known.isOpen() || !known.involves(shard)) {
            return refused(id, "Reassignment " + id + " is still open, or does not involve shard " + shard + ".");
        }
        return with(
                image,
                known.confirmed().isEmpty()
                        ? image.layout().with(known.confirmedBy(Set.of(shard)))
                        : image.layout().without(id));
    }

    private static Map<UUID, List<PartitionId>> byTopic(List<PartitionId> partitions) {
        return partitions.stream().collect(Collectors.groupingBy(PartitionId::topic));
    }

    private static Outcome with(ClusterImage image, Layout layout) {
        return Outcome.changed(image.next().layout(layout).build());
    }

    private static Outcome refused(long id, String message) {
        return Outcome.refused(ErrorCode.INVALID_REQUEST, "reassignment/" + id, message);
    }
}
