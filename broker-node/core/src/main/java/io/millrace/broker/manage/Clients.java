package io.millrace.broker.manage;

import com.google.common.base.Ascii;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.net.ClientSockets;
import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.CloseConnectionRequest;
import io.millrace.internal.v1.CloseConnectionResponse;
import io.millrace.internal.v1.ConnectionsRequest;
import io.millrace.internal.v1.ConnectionsResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.RefusalsRequest;
import io.millrace.management.ClientConnection;
import io.millrace.management.ClientRefusal;
import io.millrace.management.ConnectionListing;
import io.millrace.management.wire.ConnectionWire;
import io.millrace.protocol.Faults;
import io.millrace.v1.ConnectionInfo;
import io.millrace.v1.ListRefusalsResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Lists and closes the client connections of all brokers. Users see and close their own connections. Seeing those of
 * others requires MONITOR on the cluster, and only administrators close them. Thread safe.
 */
public final class Clients {
    private static final int PAGE_BYTES = 2 << 20;
    private static final int MAX_REASON_LENGTH = 200;

    private final BrokerSurvey brokers;
    private final ClientSockets sockets;

    Clients(BrokerSurvey brokers, ClientSockets sockets) {
        this.brokers = brokers;
        this.sockets = sockets;
        brokers.router()
                .handlers()
                .register(PeerServiceGrpc.getRefusalsMethod(), (request, deadline) -> localRefusals(request));
        brokers.router().handlers().register(PeerServiceGrpc.getConnectionsMethod(), this::localPage);
        brokers.router().handlers().register(PeerServiceGrpc.getCloseConnectionMethod(), (request, deadline) -> {
            sockets.disconnect(request.getId(), request.getReason());
            return CloseConnectionResponse.getDefaultInstance();
        });
    }

    /** Returns the connections that the caller may see, in all namespaces, by broker and id. */
    public ConnectionListing list(Caller caller) {
        return list(caller, BrokerSurvey.NO_TIMEOUT);
    }

    /** As {@link #list(Caller)}. A broker that does not respond within the timeout is reported as missing. */
    public ConnectionListing list(Caller caller, Duration timeout) {
        boolean seesAll = caller.may(Operation.MONITOR, Resource.CLUSTER);
        BrokerSurvey.Answers<ClientConnection> all =
                brokers.within(timeout).run(broker -> connectionsOf(broker, new ArrayList<>()));
        return new ConnectionListing(
                all.values().stream()
                        .filter(connection -> seesAll || isOwn(caller, connection))
                        .toList(),
                all.missing());
    }

    /**
     * Returns the connection with an id or a name.
     *
     * @throws io.millrace.error.FaultException UNKNOWN_CONNECTION; SHARD_UNAVAILABLE if a missing broker may have it
     */
    public ClientConnection find(Caller caller, String idOrName) {
        ConnectionListing listing = list(caller);
        List<ClientConnection> found = listing.connections().stream()
                .filter(connection ->
                        connection.id().equals(idOrName) || connection.name().equals(idOrName))
                .toList();
        if (found.size() == 1) {
            return found.get(0);
        }
        if (!found.isEmpty()) {
            throw Faults.invalid("connection", "Several brokers have a connection with this name. Use its id.");
        }
        throw listing.missingBrokers().isEmpty()
                ? Faults.failed(
                        ErrorCode.UNKNOWN_CONNECTION, "connection", "There is no connection with this id or name.")
                : Faults.unavailable(
                        "connection",
                        "The connection was not found, but brokers " + listing.missingBrokers() + " did not respond.");
    }

    /** Starts to close a connection, and sends an AMQP client the reason. Fails as {@link #find} does. */
    public void close(Caller caller, String idOrName, String reason) {
        close(caller, find(caller, idOrName), reason);
    }

    /** Starts to close a connection that {@link #list} has returned. */
    public void close(Caller caller, ClientConnection connection, String reason) {
        String line = Ascii.truncate(reason, MAX_REASON_LENGTH, "...").replaceAll("\\p{Cntrl}", " ");
        CloseConnectionRequest request = CloseConnectionRequest.newBuilder()
                .setId(connection.id())
                .setReason(line.isBlank() ? "closed by an operator" : line)
                .build();
        caller.administer(
                        Operation.DELETE,
                        Resource.administered("connection/" + connection.id()),
                        isOwn(caller, connection))
                .with(connection.name())
                .run(() -> brokers.router()
                        .callBroker(
                                connection.broker(),
                                PeerServiceGrpc.getCloseConnectionMethod(),
                                request,
                                brokers.deadlineNanos()));
    }

    /** Returns the recent refusals that the caller may see. */
    public ClientRefusal.Listing refusals(Caller caller, Duration timeout) {
        RefusalsRequest request = caller.may(Operation.MONITOR, Resource.CLUSTER)
                ? RefusalsRequest.getDefaultInstance()
                : RefusalsRequest.newBuilder().setUser(caller.user()).build();
        BrokerSurvey.Answers<ClientRefusal> all = brokers.within(timeout)
                .run(broker -> broker.call(PeerServiceGrpc.getRefusalsMethod(), request)
                        .thenApply(response -> ConnectionWire.decode(response).refusals()));
        return new ClientRefusal.Listing(
                all.values().stream()
                        .sorted(Comparator.comparingLong(ClientRefusal::lastMillis)
                                .reversed())
                        .toList(),
                all.missing());
    }

    private ListRefusalsResponse localRefusals(RefusalsRequest request) {
        List<ClientRefusal> shown = request.hasUser()
                ? sockets.refusals().shownTo(request.getUser())
                : sockets.refusals().all();
        return ConnectionWire.encode(new ClientRefusal.Listing(shown, List.of()));
    }

    private static boolean isOwn(Caller caller, ClientConnection connection) {
        return !caller.user().isEmpty() && caller.user().equals(connection.user());
    }

    private static CompletableFuture<List<ClientConnection>> connectionsOf(
            Destination broker, List<ClientConnection> all) {
        ConnectionsRequest request = ConnectionsRequest.newBuilder()
                .setAfterId(all.isEmpty() ? "" : all.get(all.size() - 1).id())
                .build();
        return broker.call(PeerServiceGrpc.getConnectionsMethod(), request).thenCompose(page -> {
            page.getConnectionsList().forEach(connection -> all.add(ConnectionWire.decode(connection)));
            return page.getMore() ? connectionsOf(broker, all) : CompletableFuture.completedFuture(all);
        });
    }

    private ConnectionsResponse localPage(ConnectionsRequest request, long deadlineNanos) {
        Iterator<ClientConnection> remaining =
                Waiting.await(
                                sockets.describe(),
                                "connection",
                                deadlineNanos,
                                brokers.router().clock())
                        .stream()
                        .filter(connection -> connection.id().compareTo(request.getAfterId()) > 0)
                        .sorted(Comparator.comparing(ClientConnection::id))
                        .iterator();
        ConnectionsResponse.Builder page = ConnectionsResponse.newBuilder();
        long bytes = 0;
        while (bytes < PAGE_BYTES && remaining.hasNext()) {
            ConnectionInfo next = ConnectionWire.encode(remaining.next());
            page.addConnections(next);
            bytes += next.getSerializedSize();
        }
        return page.setMore(remaining.hasNext()).build();
    }
}
