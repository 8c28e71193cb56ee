package io.millrace.broker.rpc.manage;

import io.grpc.stub.StreamObserver;
import io.millrace.broker.manage.Management;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.PooledCalls;
import io.millrace.management.ConnectionListing;
import io.millrace.management.wire.ConnectionWire;
import io.millrace.v1.ConnectionServiceGrpc;
import io.millrace.v1.DescribeConnectionRequest;
import io.millrace.v1.DescribeConnectionResponse;
import io.millrace.v1.DisconnectRequest;
import io.millrace.v1.DisconnectResponse;
import io.millrace.v1.ListConnectionsRequest;
import io.millrace.v1.ListConnectionsResponse;
import io.millrace.v1.ListRefusalsRequest;
import io.millrace.v1.ListRefusalsResponse;

/** The gRPC service for client connections. It only translates between messages and the core. */
public final class ConnectionService extends ConnectionServiceGrpc.ConnectionServiceImplBase {
    private final Management management;
    private final PooledCalls calls;

    public ConnectionService(Management management, Errors errors) {
        this.management = management;
        this.calls = new PooledCalls(management.executor(), errors);
    }

    @Override
    public void listConnections(ListConnectionsRequest request, StreamObserver<ListConnectionsResponse> responses) {
        calls.answer(responses, caller -> {
            ConnectionListing listing = management.clients().list(caller, Deadlines.partialResultTimeout());
            return ListConnectionsResponse.newBuilder()
                    .addAllConnections(listing.connections().stream()
                            .map(ConnectionWire::encode)
                            .toList())
                    .addAllMissingBrokers(listing.missingBrokers())
                    .build();
        });
    }

    @Override
    public void describeConnection(
            DescribeConnectionRequest request, StreamObserver<DescribeConnectionResponse> responses) {
        calls.answer(
                responses,
                caller -> DescribeConnectionResponse.newBuilder()
                        .setConnection(
                                ConnectionWire.encode(management.clients().find(caller, request.getId())))
                        .build());
    }

    @Override
    public void disconnect(DisconnectRequest request, StreamObserver<DisconnectResponse> responses) {
        calls.answer(responses, caller -> {
            management.clients().close(caller, request.getId(), request.getReason());
            return DisconnectResponse.getDefaultInstance();
        });
    }

    @Override
    public void listRefusals(ListRefusalsRequest request, StreamObserver<ListRefusalsResponse> responses) {
        calls.answer(
                responses,
                caller ->
                        ConnectionWire.encode(management.clients().refusals(caller, Deadlines.partialResultTimeout())));
    }
}
