package io.millrace.client.admin;

import static io.millrace.v1.ConnectionServiceGrpc.getDescribeConnectionMethod;
import static io.millrace.v1.ConnectionServiceGrpc.getDisconnectMethod;
import static io.millrace.v1.ConnectionServiceGrpc.getListConnectionsMethod;
import static io.millrace.v1.ConnectionServiceGrpc.getListRefusalsMethod;

import io.millrace.client.MillraceException;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.Unary;
import io.millrace.management.ClientConnection;
import io.millrace.management.ClientRefusal;
import io.millrace.management.ConnectionListing;
import io.millrace.management.wire.ConnectionWire;
import io.millrace.v1.DescribeConnectionRequest;
import io.millrace.v1.DisconnectRequest;
import io.millrace.v1.ListConnectionsRequest;
import io.millrace.v1.ListConnectionsResponse;
import io.millrace.v1.ListRefusalsRequest;

/**
 * Lists and closes the client connections of all brokers. Thread safe. Each call blocks for at most the client's request
 * timeout and throws a {@link MillraceException} on failure.
 */
public final class ClientConnections {
    private final UnaryCalls brokers;

    ClientConnections(UnaryCalls brokers) {
        this.brokers = brokers;
    }

    /** Returns the user's connections in all namespaces, and those of others if the user may monitor the cluster. */
    public ConnectionListing list() {
        ListConnectionsResponse response =
                brokers.call(Unary.of(getListConnectionsMethod()), ListConnectionsRequest.getDefaultInstance());
        return new ConnectionListing(
                response.getConnectionsList().stream()
                        .map(ConnectionWire::decode)
                        .toList(),
                response.getMissingBrokersList());
    }

    public ClientConnection describe(String id) {
        var request = DescribeConnectionRequest.newBuilder().setId(id).build();
        return ConnectionWire.decode(
                brokers.call(Unary.of(getDescribeConnectionMethod()), request).getConnection());
    }

    /** Starts to close a connection, and sends an AMQP client the reason. That of another user requires an administrator. */
    public void close(String id, String reason) {
        var request = DisconnectRequest.newBuilder().setId(id).setReason(reason).build();
        var _ = brokers.call(Unary.of(getDisconnectMethod()), request);
    }

    /** Returns the user's recent refusals, and those of all clients if the user may monitor the cluster. */
    public ClientRefusal.Listing refusals() {
        return ConnectionWire.decode(
                brokers.call(Unary.of(getListRefusalsMethod()), ListRefusalsRequest.getDefaultInstance()));
    }
}
