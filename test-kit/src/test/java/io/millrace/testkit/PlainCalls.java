package io.millrace.testkit;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.lite.ProtoLiteUtils;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.millrace.error.FaultCodec;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.ListTopicsRequest;
import io.millrace.v1.ProducePart;
import io.millrace.v1.ProduceRequest;
import io.millrace.v1.ProduceResponse;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRequest;
import java.util.concurrent.CompletableFuture;

/** What a client without our library may do. What is refused is thrown as a {@link io.millrace.error.FaultException}. */
final class PlainCalls implements AutoCloseable {
    private static final Metadata.Key<ErrorDetail> DETAIL =
            Metadata.Key.of("millrace-error-bin", ProtoLiteUtils.metadataMarshaller(ErrorDetail.getDefaultInstance()));

    private final ManagedChannel channel;

    PlainCalls(String bootstrap) {
        channel = NettyChannelBuilder.forTarget(bootstrap).usePlaintext().build();
    }

    void publish(PublishRequest.Builder request) {
        try {
            ProduceServiceGrpc.newBlockingStub(channel).publish(request.build()).getResultsList().stream()
                    .filter(each -> each.hasError())
                    .forEach(each -> refuse(each.getError()));
        } catch (StatusRuntimeException e) {
            refuse(detail(e));
        }
    }

    void produce(ProducePart.Builder part) {
        CompletableFuture<ProduceResponse> answer = new CompletableFuture<>();
        StreamObserver<ProduceRequest> requests = ProduceServiceGrpc.newStub(channel)
                .produce(new StreamObserver<>() {
                    @Override
                    public void onNext(ProduceResponse response) {
                        answer.complete(response);
                    }

                    @Override
                    public void onError(Throwable failure) {
                        answer.completeExceptionally(failure);
                    }

                    @Override
                    public void onCompleted() {}
                });
        requests.onNext(ProduceRequest.newBuilder().addParts(part).build());
        ErrorDetail error = answer.join().getResults(0).getError();
        requests.onCompleted();
        if (error.getCodeValue() != 0) {
            refuse(error);
        }
    }

    /** As a client of the next version does. */
    void speakNewer() {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("millrace-protocol", Metadata.ASCII_STRING_MARSHALLER), "3");
        try {
            var _ = AdminServiceGrpc.newBlockingStub(channel)
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                    .listTopics(ListTopicsRequest.getDefaultInstance());
        } catch (StatusRuntimeException e) {
            refuse(detail(e));
        }
    }

    private static ErrorDetail detail(StatusRuntimeException failure) {
        Metadata trailers = failure.getTrailers();
        ErrorDetail detail = trailers == null ? null : trailers.get(DETAIL);
        if (detail == null) {
            throw failure;
        }
        return detail;
    }

    private static void refuse(ErrorDetail detail) {
        throw FaultCodec.decode(detail).asException();
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }
}
