package io.millrace.broker.reassign.model;

import com.google.common.base.Throwables;
import com.google.protobuf.ByteString;
import io.grpc.MethodDescriptor;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.ImportCommand;
import io.millrace.internal.v1.ImportRequest;
import io.millrace.internal.v1.ImportResponse;
import io.millrace.internal.v1.ImportStep;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.ReassignedSet;
import io.millrace.replication.reassignment.ReassignmentState;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.reassignment.ReassignmentCommand.Import;
import io.millrace.replication.state.reassignment.ReassignmentPayloads;
import io.millrace.testing.Simulation;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/** Sits between the network and a broker's real handler of imports. It checks them, and damages or repeats some. */
final class ImportProbe {
    private static final MethodDescriptor<ImportRequest, ImportResponse> METHOD =
            PeerServiceGrpc.getImportReassignedMethod();

    private static final int EARLIER_BROKER = 3;

    /** The router with which the real handler registers. */
    final Router router;

    private final SimulatedCluster cluster;
    private final Simulation simulation;
    private final SteppedBroker broker;

    /** The unanswered imports that were sent before their predecessors were confirmed. */
    private final Set<ImportCommand> overlapping = new HashSet<>();

    ImportProbe(SimulatedCluster cluster, SteppedBroker broker) {
        this.cluster = cluster;
        this.simulation = cluster.simulation;
        this.broker = broker;
        router = Router.inCluster(
                broker.member.id(), broker.leaders, broker.node, any -> true, broker.partitions::image, broker.node);
        broker.node.router().handlers().registerAsync(METHOD, this::receive);
    }

    private CompletableFuture<ImportResponse> receive(ImportRequest sent, CallScope scope) {
        ImportRequest request = simulation.chance(2) ? miscounted(sent) : sent;
        if (!cluster.isCalm() && simulation.chance(10)) {
            cluster.after(simulation.below(simulation.chance(50) ? 4 : 80), () -> {
                var _ = broker.node.call(
                        cluster.brokers.leader(request.getShard()).member.id(),
                        METHOD,
                        request,
                        router.deadline(Duration.ofSeconds(2)));
            });
        }
        long id = request.getCommand().getId();
        if (!cluster.isCalm() && simulation.chance(2)) {
            // The import then arrives while the end of its reassignment is on the way to the log.
            cluster.brokers.metadata.admin().scale().cancel(id, "by the operator");
            cluster.brokers.network.tasks().pause(SimulatedCluster.TICK.toNanos() * 3 / 2);
        }
        fenceLate(Import.of(request.getCommand()));
        Shard target = broker.partitions.shard(request.getShard());
        long before = target.time().nowMillis();
        // An import that overlaps may wait for its turn before it is checked.
        AtomicBoolean mustRefuse = new AtomicBoolean(!request.getOverlaps()
                && cluster.isLeader(target)
                && cluster.invariants.row(target.id()).hasEnded(id));
        // This runs as soon as the handler has returned, or waits for the log.
        simulation.after(0, () -> {
            Invariants.require(target.time().nowMillis() - before <= 5_001, "an import has let records expire early");
            Invariants.require(!mustRefuse.get(), "records that may be erased enter the log again");
        });
        if (request.getOverlaps()) {
            overlapping.add(request.getCommand());
            cluster.mostOverlappingImports = Math.max(cluster.mostOverlappingImports, overlapping.size());
        }
        return handle(request, scope).whenComplete((response, failure) -> {
            overlapping.remove(request.getCommand());
            if (failure != null) {
                mustRefuse.set(false);
                if (Throwables.getRootCause(failure) instanceof FaultException e) {
                    simulation.after(0, () -> cluster.invariants.checkRefusal(id, e.fault()));
                }
            }
        });
    }

    /** One broker behaves as those of earlier releases, which neither offer a window nor restore the order. */
    private CompletableFuture<ImportResponse> handle(ImportRequest request, CallScope scope) {
        try {
            return broker.member.id() != EARLIER_BROKER
                    ? router.handlers().call(METHOD, request, scope)
                    : router.handlers()
                            .call(METHOD, request.toBuilder().clearOverlaps().build(), scope)
                            .thenApply(response ->
                                    response.toBuilder().clearWindowBytes().build());
        } catch (FaultException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Lets a fence of the sender reach the log when its term or its reassignment has ended. */
    private void fenceLate(Import command) {
        Reassignment open = cluster.image().layout().reassignment(command.id());
        if (open == null || command.sequence() > 0 || cluster.isCalm()) {
            return;
        }
        cluster.after(simulation.below(40), () -> {
            Shard source = cluster.shard(open.source());
            if (source.leadership().term() != command.term()
                    || cluster.invariants.row(source.id()).hasEnded(open.id())) {
                var fence = new ReassignmentState.Fence(open.id(), command.term(), ReassignedSet.getDefaultInstance());
                var _ = source.reassignments()
                        .fence(fence, 0)
                        .thenRun(() -> simulation.after(0, () -> {
                            throw new AssertionError("an outdated fence was set");
                        }));
            }
        });
    }

    /** Returns the request that a source with a wrong row in its index would send. */
    private ImportRequest miscounted(ImportRequest request) {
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
        cluster.invariants.damaged(command.id());
        return request.toBuilder()
                .setPayload(ByteString.copyFrom(payload))
                .setChecksum(ReassignmentPayloads.checksum(payload))
                .build();
    }
}
