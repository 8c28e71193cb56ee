package io.millrace.broker.metadata.routing;

import io.grpc.MethodDescriptor;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.leader.CallClock;
import io.millrace.broker.leader.CallScope;
import io.millrace.broker.leader.PeerTransport;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.common.Futures;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.protocol.Faults;
import io.millrace.testing.BlockingTasks;
import io.millrace.testing.Simulation;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Connects real {@link Router routers} in a {@link Simulation}. It delays, drops and repeats their calls. A request can
 * arrive after its caller has timed out or crashed.
 */
public final class SimulatedNetwork implements AutoCloseable {
    private static final long MAX_DELAY_NANOS = 2 * Simulation.MILLIS;
    private static final long MAX_LATE_NANOS = 8 * Simulation.SECONDS;
    private static final long MAX_REPEAT_NANOS = 200 * Simulation.MILLIS;

    /** The calls that are not idempotent. The router never repeats them after an unknown outcome, and neither does TCP. */
    private static final Set<MethodDescriptor<?, ?>> SENT_ONCE =
            Set.of(PeerServiceGrpc.getAppendInTransactionMethod(), PeerServiceGrpc.getCommitTransactionMethod());

    private final Simulation simulation;
    private final BlockingTasks tasks;
    private final Map<Integer, Node> nodes = new HashMap<>();
    private int faultPercent;
    private int repeatPercent;

    public SimulatedNetwork(Simulation simulation) {
        this.simulation = simulation;
        this.tasks = new BlockingTasks(simulation);
    }

    /** Starts the process of a broker, and crashes its previous one. */
    public Node start(int broker, LeaderTable leaders, Supplier<ClusterImage> images) {
        Node node = new Node(broker, leaders, images);
        nodes.put(broker, node);
        return node;
    }

    /** Sets the probability of each fault of a message: that it is late, lost or repeated. */
    public void setFaultPercent(int percent) {
        faultPercent = percent;
    }

    /** Sets the probability that a call also arrives a moment later, among the next steps of its caller. */
    public void setRepeatPercent(int percent) {
        repeatPercent = percent;
    }

    public BlockingTasks tasks() {
        return tasks;
    }

    @Override
    public void close() {
        tasks.close();
    }

    private void repeat(Runnable arrival) {
        if (simulation.chance(faultPercent)) {
            transmit(arrival);
        }
        if (repeatPercent > 0 && simulation.chance(repeatPercent)) {
            simulation.after(simulation.between(1, MAX_REPEAT_NANOS), arrival);
        }
    }

    private void transmit(Runnable arrival) {
        if (simulation.chance(faultPercent)) {
            return;
        }
        simulation.after(
                simulation.between(1, simulation.chance(faultPercent) ? MAX_LATE_NANOS : MAX_DELAY_NANOS), arrival);
    }

    /** One process of a broker, with its transport and its clock. */
    public final class Node implements PeerTransport, CallClock {
        private final int id;
        private final Router router;
        private final Executor pool = tasks.executor(this::isAlive);
        private boolean isCutOff;

        private Node(int id, LeaderTable leaders, Supplier<ClusterImage> images) {
            this.id = id;
            this.router = Router.inCluster(id, leaders, this, broker -> reached(broker) != null, images, this);
        }

        public Router router() {
            return router;
        }

        /** Returns an executor whose tasks may block in the router or on this clock. */
        public Executor pool() {
            return pool;
        }

        public boolean isAlive() {
            return equals(nodes.get(id));
        }

        public void crash() {
            nodes.remove(id, this);
        }

        /** Drops all new calls from and to this broker, or ends that. */
        public void setCutOff(boolean cutOff) {
            isCutOff = cutOff;
        }

        private @Nullable Node reached(int broker) {
            Node other = nodes.get(broker);
            return other == null || other.isCutOff || isCutOff ? null : other;
        }

        @Override
        public long getAsLong() {
            return simulation.nanos();
        }

        @Override
        public CompletableFuture<Boolean> after(long delayNanos) {
            CompletableFuture<Boolean> timer = new CompletableFuture<>();
            simulation.after(delayNanos, ifAlive(() -> timer.complete(true)));
            return timer;
        }

        @Override
        public void await(CompletableFuture<?> signal) {
            tasks.await(signal);
        }

        @Override
        public boolean await(CompletableFuture<?> future, long timeoutNanos) {
            if (!future.isDone() && timeoutNanos > 0) {
                tasks.await(CompletableFuture.anyOf(future, after(timeoutNanos)));
            }
            return future.isDone();
        }

        @Override
        public <Q, A> CompletableFuture<A> call(
                int broker, MethodDescriptor<Q, A> method, Q request, long deadlineNanos) {
            CompletableFuture<A> response = new CompletableFuture<>();
            long timeoutNanos = deadlineNanos - simulation.nanos();
            simulation.after(timeoutNanos, ifAlive(() -> {
                if (!response.isDone()) {
                    response.completeExceptionally(Faults.unknown(
                            ErrorCode.UNKNOWN_OUTCOME, "broker/" + broker, "The broker did not respond."));
                }
            }));
            Node other = reached(broker);
            if (other == null || timeoutNanos <= 0) {
                return response;
            }
            simulation.log("broker", id, "calls", method.getFullMethodName(), "at broker", broker);
            BiConsumer<A, @Nullable Throwable> respond = (value, failure) -> transmit(ifAlive(
                    failure == null
                            ? () -> response.complete(value)
                            : () -> response.completeExceptionally(
                                    Waiting.faultOf(failure, "").asException())));
            transmit(() -> other.serve(method, request, timeoutNanos, respond));
            if (!SENT_ONCE.contains(method)) {
                repeat(() -> other.serve(method, request, timeoutNanos, (value, failure) -> {}));
            }
            return response;
        }

        private <Q, A> void serve(
                MethodDescriptor<Q, A> method,
                Q request,
                long timeoutNanos,
                BiConsumer<A, @Nullable Throwable> respond) {
            CallScope scope = router.scope(pool, Duration.ofNanos(timeoutNanos));
            var _ = scope.start(() -> router.handlers().call(method, request, scope))
                    .whenComplete((value, failure) -> {
                        if (failure != null && !(Futures.unwrap(failure) instanceof FaultException)) {
                            simulation.after(0, () -> {
                                throw new AssertionError("A handler failed: " + failure, failure);
                            });
                        } else {
                            respond.accept(value, failure);
                        }
                    });
        }

        private Runnable ifAlive(Runnable task) {
            return () -> {
                if (isAlive()) {
                    task.run();
                }
            };
        }
    }
}
