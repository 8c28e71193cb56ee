package io.millrace.broker.rpc.produce;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.core.Core;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.metadata.replica.ProducerIds;
import io.millrace.broker.produce.Appends;
import io.millrace.broker.rpc.call.AnswerMemory;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.ForwardMark;
import io.millrace.broker.rpc.call.Gate;
import io.millrace.broker.rpc.call.Unary;
import io.millrace.protocol.MessageArrays;
import io.millrace.v1.OpenProducerRequest;
import io.millrace.v1.OpenProducerResponse;
import io.millrace.v1.ProduceRequest;
import io.millrace.v1.ProduceResponse;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResponse;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** The gRPC service for appends. It only translates between messages and the core. */
public final class ProduceService extends ProduceServiceGrpc.ProduceServiceImplBase {
    /** The usual size of a {@code PublishResult} on the wire. */
    private static final int RESULT_BYTES = 12;

    private final Appends appends;
    private final Publishing publishing;
    private final @Nullable Forwarding forwarding;
    private final ProducerIds producerIds;
    private final Errors errors;
    private final Deadlines deadlines;
    private final Gate gate;
    private final MessageArrays arrays;

    public ProduceService(
            Core core,
            @Nullable Forwarding forwarding,
            Executor blocking,
            MessageArrays arrays,
            Errors errors,
            Deadlines deadlines,
            Gate gate) {
        this.appends = core.appends();
        this.forwarding = forwarding;
        this.publishing =
                new Publishing(core.plainRecords(), core.jointRecords(), forwarding, errors, deadlines, blocking);
        this.producerIds = core.producerIds();
        this.arrays = arrays;
        this.errors = errors;
        this.deadlines = deadlines;
        this.gate = gate;
    }

    @Override
    public StreamObserver<ProduceRequest> produce(StreamObserver<ProduceResponse> responses) {
        Forwarding others = ForwardMark.isOnCurrentCall() ? forwarding : null;
        ProduceStream stream = new ProduceStream(
                appends,
                others,
                others == null ? errors : errors.withoutLeaders(),
                deadlines,
                gate,
                arrays,
                (ServerCallStreamObserver<ProduceResponse>) responses);
        stream.begin();
        return stream;
    }

    @Override
    public void publish(PublishRequest request, StreamObserver<PublishResponse> responses) {
        Unary.answerLater(responses, errors, () -> {
            // A refusal of the answer must come before the records are stored.
            AnswerMemory.reserve((long) RESULT_BYTES * request.getRecordsCount(), "Publish fewer records per request.");
            return publishing.publish(Callers.current(), request);
        });
    }

    @Override
    public StreamObserver<PublishRequest> publishStream(StreamObserver<PublishResponse> responses) {
        PublishStream stream =
                new PublishStream(publishing, errors, gate, (ServerCallStreamObserver<PublishResponse>) responses);
        stream.begin();
        return stream;
    }

    @Override
    public void openProducer(OpenProducerRequest request, StreamObserver<OpenProducerResponse> responses) {
        Unary.answer(
                responses,
                errors,
                () -> OpenProducerResponse.newBuilder()
                        .setProducerId(producerIds.next(Callers.current()))
                        .setProducerEpoch(0)
                        .build());
    }
}
