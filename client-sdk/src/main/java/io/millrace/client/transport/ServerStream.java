package io.millrace.client.transport;

import io.grpc.MethodDescriptor;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.EraseRecordsRequest;
import io.millrace.v1.EraseRecordsResponse;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.SearchRequest;
import io.millrace.v1.SearchResponse;
import io.millrace.v1.VerifyReplicasRequest;
import io.millrace.v1.VerifyReplicasResponse;

/** The calls with a stream of responses and no timeout. All of them may be repeated. */
public record ServerStream<Q, R>(MethodDescriptor<Q, R> method) {
    public static final ServerStream<VerifyReplicasRequest, VerifyReplicasResponse> VERIFY_REPLICAS =
            new ServerStream<>(AdminServiceGrpc.getVerifyReplicasMethod());
    public static final ServerStream<EraseRecordsRequest, EraseRecordsResponse> ERASE_RECORDS =
            new ServerStream<>(AdminServiceGrpc.getEraseRecordsMethod());

    public static final ServerStream<SearchRequest, SearchResponse> SEARCH =
            new ServerStream<>(FetchServiceGrpc.getSearchMethod());
}
