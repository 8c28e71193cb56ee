package io.millrace.broker.balance;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** What the balancer remembers of reassignments, so that it neither repeats nor reverts them. Not thread safe. */
final class RecentReassignments {
    private final Timing timing;
    private final Set<Reassignment.Request> running = new HashSet<>();
    private final List<Cooldown> cooldowns = new ArrayList<>();
    private final Map<Integer, Long> restingUntil = new HashMap<>();
    private final Map<Long, Copied> copied = new HashMap<>();

    private record Cooldown(int shard, List<PartitionId> partitions, boolean wasCommitted, long untilMillis) {}

    private record Copied(long bytes, long sinceMillis) {}

    RecentReassignments(Timing timing) {
        this.timing = timing;
    }

    void began(Reassignment.Request request) {
        running.add(request);
    }

    void update(ClusterImage image, long nowMillis) {
        List<Reassignment.Request> present = image.layout().reassignments().values().stream()
                .map(Reassignment::request)
                .toList();
        present.forEach(running::remove);
        running.forEach(request -> ended(request, wasCommitted(image, request), nowMillis));
        running.clear();
        running.addAll(present);
        cooldowns.removeIf(one -> one.untilMillis() <= nowMillis);
        restingUntil.values().removeIf(until -> until <= nowMillis);
    }

    private void ended(Reassignment.Request request, boolean wasCommitted, long nowMillis) {
        cooldowns.add(new Cooldown(
                wasCommitted ? request.target() : request.source(),
                request.partitions(),
                wasCommitted,
                nowMillis + timing.cooldown(wasCommitted)));
        if (!wasCommitted || !request.partitions().isEmpty()) {
            // The target needs two measurements to know the traffic of its new partitions.
            restingUntil.put(request.source(), nowMillis + 2 * timing.interval());
            restingUntil.put(request.target(), nowMillis + 2 * timing.interval());
        }
    }

    private static boolean wasCommitted(ClusterImage image, Reassignment.Request request) {
        return request.slots().stream().anyMatch(slot -> image.slots().get(slot) == request.target())
                || request.partitions().stream()
                        .anyMatch(partition -> Partitions.isIn(image, partition, request.target()));
    }

    /** Returns the shards that take part in a reassignment, or did a moment ago. */
    Set<Integer> busyShards() {
        Set<Integer> busy = new HashSet<>(restingUntil.keySet());
        running.forEach(request -> busy.addAll(List.of(request.source(), request.target())));
        return busy;
    }

    /** Returns the partitions that stay in a shard for now. A retiring shard does not keep those that it has received. */
    Set<PartitionId> staying(int shard, boolean isRetiring) {
        return cooldowns.stream()
                .filter(one -> one.shard() == shard && !(isRetiring && one.wasCommitted()))
                .flatMap(one -> one.partitions().stream())
                .collect(Collectors.toSet());
    }

    /** Returns the cancellations of the reassignments that have copied nothing for too long. */
    List<Action> stalled(ClusterImage image, Observation seen, long nowMillis) {
        List<Action> actions = new ArrayList<>();
        copied.keySet().retainAll(image.layout().reassignments().keySet());
        for (Reassignment one : image.layout().reassignments().values()) {
            Copied before = copied.get(one.id());
            long bytes = seen.copiedBytes().getOrDefault(one.id(), before == null ? 0 : before.bytes());
            if (before == null || before.bytes() != bytes) {
                copied.put(one.id(), new Copied(bytes, nowMillis));
            } else if (one.isOpen() && nowMillis - before.sinceMillis() >= timing.stall()) {
                actions.add(
                        new Action.Cancel(one.id(), "It copied nothing for " + timing.stall() / 1_000 + " seconds."));
            }
        }
        return actions;
    }
}
