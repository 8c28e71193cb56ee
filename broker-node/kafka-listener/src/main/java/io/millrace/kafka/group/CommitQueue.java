package io.millrace.kafka.group;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.Effect;
import io.millrace.error.Fault;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Writes the committed positions of a group. Each shard has one write in flight, so that no commit overtakes another.
 * Commits that arrive meanwhile are written together. Owned by the coordinator's thread.
 */
final class CommitQueue {
    private final CoordinatorThread thread;
    private final Executor blocking;
    private final Writer writer;
    private final Map<Integer, Lane> lanes = new HashMap<>();

    /** A partition that moves to another shard keeps its lane until that is empty, and so the order of its commits. */
    private final Map<PartitionId, Integer> laneOf = new HashMap<>();

    private CompletableFuture<Void> drained = CompletableFuture.completedFuture(null);

    /** Writes positions in the current shards of their partitions; blocks. */
    interface Writer {
        void write(int generation, List<StoredPosition> positions);
    }

    private record Commit(
            int generation,
            List<StoredPosition> positions,
            boolean isAlone,
            Writer writer,
            CompletableFuture<Void> done) {}

    private static final class Lane {
        private final Deque<Commit> waiting = new ArrayDeque<>();
        private boolean isWriting;
    }

    CommitQueue(CoordinatorThread thread, Executor blocking, Writer writer) {
        this.thread = thread;
        this.blocking = blocking;
        this.writer = writer;
    }

    boolean isEmpty() {
        return lanes.isEmpty();
    }

    /** Returns a future that completes when the queue is empty. */
    CompletableFuture<Void> drained() {
        return drained;
    }

    /** Writes positions. The future completes on the coordinator's thread, or fails with the fault of the write. */
    CompletableFuture<Void> add(int shard, int generation, List<StoredPosition> positions) {
        return add(shard, generation, positions, false, writer);
    }

    /** As the other method, in a write of its own. */
    CompletableFuture<Void> add(int shard, int generation, List<StoredPosition> positions, Writer own) {
        return add(shard, generation, positions, true, own);
    }

    private CompletableFuture<Void> add(
            int shard, int generation, List<StoredPosition> positions, boolean isAlone, Writer with) {
        List<CompletableFuture<Void>> writes = new ArrayList<>();
        positions.stream()
                .collect(Collectors.groupingBy(one -> laneOf.computeIfAbsent(one.partition(), any -> shard)))
                .forEach((lane, some) ->
                        writes.add(add(lane, new Commit(generation, some, isAlone, with, new CompletableFuture<>()))));
        return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Void> add(int shard, Commit commit) {
        if (lanes.isEmpty()) {
            drained = new CompletableFuture<>();
        }
        Lane lane = lanes.computeIfAbsent(shard, id -> new Lane());
        lane.waiting.add(commit);
        writeNext(shard, lane);
        return commit.done();
    }

    private void writeNext(int shard, Lane lane) {
        if (lane.isWriting) {
            return;
        }
        Commit first = lane.waiting.peek();
        if (first == null) {
            lanes.remove(shard);
            laneOf.values().removeIf(id -> id == shard);
            if (lanes.isEmpty()) {
                drained.complete(null);
            }
            return;
        }
        List<Commit> together = new ArrayList<>();
        Map<PartitionId, StoredPosition> positions = new LinkedHashMap<>();
        for (Commit next = first; next != null && fits(first, next, together.size()); next = lane.waiting.peek()) {
            together.add(lane.waiting.remove());
            next.positions().forEach(one -> positions.put(one.partition(), one));
        }
        lane.isWriting = true;
        thread.offload(
                blocking,
                () -> {
                    first.writer().write(first.generation(), List.copyOf(positions.values()));
                    return true;
                },
                (written, failure) -> {
                    lane.isWriting = false;
                    end(lane, together, failure == null ? null : Waiting.faultOf(failure, ""));
                    writeNext(shard, lane);
                });
    }

    private static boolean fits(Commit first, Commit next, int already) {
        return already == 0 || (!first.isAlone() && !next.isAlone() && next.generation() == first.generation());
    }

    private static void end(Lane lane, List<Commit> together, @Nullable Fault fault) {
        if (fault != null && fault.effect() == Effect.NOT_WRITTEN && together.size() > 1) {
            // One of the commits is the reason: write each alone.
            for (int i = together.size() - 1; i >= 0; i--) {
                Commit one = together.get(i);
                lane.waiting.addFirst(new Commit(one.generation(), one.positions(), true, one.writer(), one.done()));
            }
            return;
        }
        for (Commit one : together) {
            if (fault == null) {
                one.done().complete(null);
            } else {
                one.done().completeExceptionally(fault.asException());
            }
        }
    }
}
