package io.millrace.broker.metadata.scale.simulation;

import com.google.protobuf.ByteString;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.scale.ReassignmentChanges;
import io.millrace.error.Fault;
import io.millrace.internal.v1.ImportRequest;
import io.millrace.internal.v1.ImportResponse;
import io.millrace.internal.v1.ImportStep;
import io.millrace.replication.reassignment.ReassignmentState;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.reassignment.ReassignmentCommand.EndReassignment;
import io.millrace.replication.state.reassignment.ReassignmentCommand.Import;
import io.millrace.replication.state.reassignment.ReassignmentPayloads;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** What a broker does about reassignments while it leads a shard, in one term. It may go on after that has ended. */
final class SimulatedLeader {
    private final SimulatedCluster cluster;
    private final Network network;
    private final Shard shard;
    private long exported;
    private long ended;

    SimulatedLeader(SimulatedCluster cluster, int shard) {
        this.cluster = cluster;
        this.network = cluster.network;
        this.shard = cluster.shard(shard);
    }

    void poll() {
        Reassignment seen = network.chance(50) ? cluster.staleImage().layout().reassignmentOf(shard.id()) : null;
        if (seen == null || seen.id() <= ended) {
            return;
        }
        if (!seen.isOpen()) {
            ended = seen.id();
            end(seen);
        } else if (seen.source() == shard.id() && (seen.id() > exported || (seen.id() == exported && isRestarted()))) {
            exported = seen.id();
            var limits = new ReassignmentState.Limits(
                    network.any(List.of(700, 3_000, 1 << 20)),
                    network.any(List.of(2, 20, 1_000, 1_000)),
                    network.any(List.of(3, 1_000)),
                    SimulatedCluster.TICK.multipliedBy(6),
                    SimulatedCluster.TICK.multipliedBy(30),
                    SimulatedCluster.TICK.multipliedBy(40));
            drive(
                    seen,
                    shard.reassignments().export(seen.id(), seen.target(), seen.partitions(), seen.slots(), limits));
        }
    }

    private boolean isRestarted() {
        return !network.isCalm() && network.random.nextInt(300) == 0;
    }

    private void drive(Reassignment open, ReassignmentState state) {
        if ((state.term() != shard.leadership().term() || ended >= open.id()) && network.chance(30)) {
            state.close();
            return;
        }
        Consumer<Fault> retry = fault -> {
            cluster.invariants.checkRefusal(open, fault);
            state.failed(fault);
            network.after(1, () -> drive(open, state));
        };
        ReassignmentState.Action action = state.next(network.tick() * SimulatedCluster.TICK.toNanos());
        if (action instanceof ReassignmentState.Send send) {
            ImportRequest request = network.chance(1) ? miscounted(open, send.request()) : send.request();
            network.call(
                    () -> accept(request),
                    response -> {
                        state.imported(response);
                        drive(open, state);
                    },
                    retry);
        } else if (action instanceof ReassignmentState.Fence fence) {
            network.call(
                    () -> shard.reassignments().fence(fence, 0).thenApply(set -> true),
                    set -> {
                        state.fenced();
                        drive(open, state);
                    },
                    retry);
        } else {
            state.close();
            change(() -> decide(open, action));
        }
    }

    private ClusterImage.Outcome decide(Reassignment open, ReassignmentState.Action action) {
        if (action instanceof ReassignmentState.Commit commit) {
            cluster.invariants.checkFenceTerm(open, commit.fenceTerm());
            return ReassignmentChanges.commit(cluster.image(), open.id(), commit.fenceTerm());
        }
        return ReassignmentChanges.cancel(cluster.image(), open.id(), ((ReassignmentState.Cancel) action).reason());
    }

    private CompletableFuture<ImportResponse> accept(ImportRequest request) {
        Shard target = cluster.shard(request.getShard());
        long before = target.time().nowMillis();
        CompletableFuture<ImportResponse> response = target.reassignments().accept(request, 0);
        Invariants.require(target.time().nowMillis() - before <= 5_001, "an import has let records expire early");
        Invariants.require(
                response.isDone()
                        || !cluster.invariants
                                .row(target.id())
                                .hasEnded(request.getCommand().getId()),
                "records that may be erased enter the log again");
        return response;
    }

    /** Returns the request that a source with a wrong row in its index would send. */
    private ImportRequest miscounted(Reassignment open, ImportRequest request) {
        Import command = Import.of(request.getCommand());
        byte[] payload = request.getPayload().toByteArray();
        ImportStep.Builder step =
                ReassignmentPayloads.step(command, ByteBuffer.wrap(payload, 0, command.stepLength())).toBuilder();
        step.getLogsBuilderList().stream()
                .flatMap(log -> log.getExtentsBuilderList().stream())
                .filter(extent -> extent.getRecords() == 1)
                .limit(1)
                .forEach(extent -> extent.setRecords(2));
        ByteBuffer.wrap(payload).put(step.build().toByteArray());
        cluster.invariants.damaged(open);
        return request.toBuilder()
                .setPayload(ByteString.copyFrom(payload))
                .setChecksum(ReassignmentPayloads.checksum(payload))
                .build();
    }

    private void end(Reassignment decided) {
        var command = new EndReassignment(
                decided.id(),
                decided.outcome() == Reassignment.Outcome.COMMITTED,
                decided.decidedVersion(),
                network.any(List.of(3, 50, 10_000)));
        network.call(
                () -> Clients.execute(shard, command),
                result -> {
                    if (result.more()) {
                        end(decided);
                    } else {
                        change(() -> ReassignmentChanges.confirm(cluster.image(), decided.id(), shard.id()));
                    }
                },
                fault -> end(decided));
    }

    private void change(Supplier<ClusterImage.Outcome> change) {
        network.call(
                () -> CompletableFuture.completedFuture(cluster.change(change.get())),
                changed -> {},
                fault -> change(change));
    }
}
