package io.millrace.amqp.model;

import static io.millrace.testing.Simulation.MILLIS;

import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.testing.SimulatedThread;
import io.millrace.testing.Simulation;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A gRPC call between two brokers. Each direction keeps its order, may be late, and loses its rest in a break. */
final class SimulatedStream extends ClientCall<WorkRequest, WorkResponse> {
    private final Simulation simulation;
    private final SimulatedBroker client;
    private final SimulatedBroker server;
    private final Runnable onBreak;
    private final SimulatedThread toServer;
    private final SimulatedThread toClient;
    private final ServerEnd serverEnd = new ServerEnd();
    private final StreamObserver<WorkRequest> handler;
    private Listener<WorkResponse> listener = new Listener<>() {};
    private boolean isBroken;
    private boolean isClosed;

    SimulatedStream(Simulation simulation, SimulatedBroker client, SimulatedBroker server, Runnable onBreak) {
        this.simulation = simulation;
        this.client = client;
        this.server = server;
        this.onBreak = onBreak;
        this.toServer = new SimulatedThread(simulation, MILLIS, () -> server.isAlive() && !serverEnd.isOver);
        this.toClient = new SimulatedThread(simulation, MILLIS, () -> client.isAlive() && !isClosed);
        this.handler = server.accept(serverEnd);
    }

    boolean isOpen() {
        return !isBroken && !isClosed;
    }

    boolean connects(SimulatedBroker broker) {
        return client == broker || server == broker;
    }

    void delay() {
        long nanos = simulation.between(0, 1_000 * MILLIS);
        boolean isResponses = simulation.chance(80);
        simulation.log(this, "delays its", isResponses ? "responses" : "requests", nanos / MILLIS, "ms");
        (isResponses ? toClient : toServer).pause(nanos);
    }

    /** Breaks the connection. Each end notices that at its own time. */
    void disconnect() {
        simulation.log(this, "breaks");
        isBroken = true;
        onBreak.run();
        simulation.after(simulation.between(0, 50 * MILLIS), () -> close(Status.UNAVAILABLE, new Metadata()));
        simulation.after(simulation.between(0, 50 * MILLIS), () -> serverEnd.end(serverEnd.onCancel));
    }

    private void close(Status status, Metadata trailers) {
        if (!isClosed && client.isAlive()) {
            isClosed = true;
            listener.onClose(status, trailers);
        }
    }

    private void send(SimulatedThread direction, Runnable arrival) {
        if (!isBroken) {
            direction.execute(arrival);
        }
    }

    @Override
    public void start(Listener<WorkResponse> responses, Metadata headers) {
        listener = responses;
        if (!server.isAlive()) {
            disconnect();
        }
    }

    @Override
    public void sendMessage(WorkRequest request) {
        send(toServer, () -> serverEnd.arrived(() -> handler.onNext(request)));
    }

    @Override
    public void halfClose() {
        send(toServer, () -> serverEnd.arrived(handler::onCompleted));
    }

    @Override
    public void cancel(@Nullable String message, @Nullable Throwable cause) {
        disconnect();
    }

    @Override
    public void request(int messages) {}

    @Override
    public String toString() {
        return "a stream from " + client + " to " + server;
    }

    private final class ServerEnd extends ServerCallStreamObserver<WorkResponse> {
        private final Deque<Runnable> unread = new ArrayDeque<>();
        private Runnable onCancel = () -> {};
        private Runnable onClose = () -> {};
        private int requested;
        private boolean isOver;

        void arrived(Runnable request) {
            unread.add(request);
            read();
        }

        private void read() {
            while (requested > 0 && !unread.isEmpty()) {
                requested--;
                unread.remove().run();
            }
        }

        void end(Runnable callback) {
            if (!isOver && server.isAlive()) {
                isOver = true;
                callback.run();
            }
        }

        @Override
        public void request(int count) {
            requested += count;
            if (!unread.isEmpty()) {
                toServer.execute(this::read);
            }
        }

        @Override
        public void onNext(WorkResponse response) {
            send(toClient, () -> listener.onMessage(response));
        }

        @Override
        public void onError(Throwable failure) {
            finish(
                    Status.fromThrowable(failure),
                    Objects.requireNonNullElseGet(Status.trailersFromThrowable(failure), Metadata::new));
        }

        @Override
        public void onCompleted() {
            finish(Status.OK, new Metadata());
        }

        private void finish(Status status, Metadata trailers) {
            send(toClient, () -> close(status, trailers));
            simulation.after(0, () -> end(onClose));
        }

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public boolean isCancelled() {
            return isBroken && isOver;
        }

        @Override
        public void setOnCancelHandler(Runnable callback) {
            onCancel = callback;
        }

        @Override
        public void setOnCloseHandler(Runnable callback) {
            onClose = callback;
        }

        @Override
        public void setOnReadyHandler(Runnable callback) {}

        @Override
        public void disableAutoRequest() {}

        @Override
        public void disableAutoInboundFlowControl() {}

        @Override
        public void setCompression(String compression) {}

        @Override
        public void setMessageCompression(boolean isEnabled) {}
    }
}
