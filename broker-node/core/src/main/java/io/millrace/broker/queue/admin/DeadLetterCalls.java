package io.millrace.broker.queue.admin;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.produce.PlainRecords;
import io.millrace.broker.produce.PlainRecords.Plain;
import io.millrace.error.FaultCodec;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.PublishDeadLettersRequest;
import io.millrace.record.RecordHeader;
import io.millrace.replication.state.PartitionId;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishResponse;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Publishes dead letters at the leader of their partition, on any broker. It makes one attempt. Thread safe; blocks. */
final class DeadLetterCalls {
    private final Partitions partitions;
    private final PlainRecords publisher;
    private final Router router;

    /** Registers the handler of the call. */
    DeadLetterCalls(Partitions partitions, PlainRecords publisher, Router router) {
        this.partitions = partitions;
        this.publisher = publisher;
        this.router = router;
        router.handlers().register(PeerServiceGrpc.getPublishDeadLettersMethod(), this::handle);
    }

    /** Returns a result for each letter. */
    PublishResponse publish(Topic to, int partition, List<Plain> letters, long deadlineNanos) {
        Router.Call<PublishResponse> call = leader -> leader.isLocal()
                ? leader.scope().supply(() -> publishHere(to, letters, deadlineNanos))
                : leader.call(
                        PeerServiceGrpc.getPublishDeadLettersMethod(),
                        PublishDeadLettersRequest.newBuilder()
                                .setTopicId(IdBytes.of(to.id()))
                                .setNumber(partition)
                                .addAllRecords(Lists.transform(letters, DeadLetterCalls::encode))
                                .build());
        return router.await(
                deadlineNanos,
                scope -> router.atLeader(scope, CallTarget.partition(to, partition), CallPolicy.ONCE, call));
    }

    private PublishResponse handle(PublishDeadLettersRequest request, long deadlineNanos) {
        Topic to = partitions
                .place(new PartitionId(IdBytes.requested(request.getTopicId()), request.getNumber()))
                .topic();
        return publishHere(
                to,
                request.getRecordsList().stream()
                        .map(one -> decode(one, request.getNumber()))
                        .toList(),
                deadlineNanos);
    }

    private PublishResponse publishHere(Topic to, List<Plain> letters, long deadlineNanos) {
        PublishResponse.Builder response = PublishResponse.newBuilder();
        for (var placed : publisher.publishCopies(to, letters, deadlineNanos)) {
            var result = response.addResultsBuilder();
            if (placed.fault() != null) {
                result.setError(new FaultCodec(router.self()).encode(placed.fault()));
            }
        }
        return response.build();
    }

    private static PublishRecord encode(Plain letter) {
        PublishRecord.Builder wire = PublishRecord.newBuilder();
        wrap(letter.key()).ifPresent(wire::setKey);
        wrap(letter.value()).ifPresent(wire::setValue);
        for (RecordHeader header : letter.headers()) {
            var added = wire.addHeadersBuilder().setKey(header.key());
            wrap(header.value()).ifPresent(added::setValue);
        }
        return wire.build();
    }

    private static Optional<ByteString> wrap(byte @Nullable [] bytes) {
        return bytes == null ? Optional.empty() : Optional.of(UnsafeByteOperations.unsafeWrap(bytes));
    }

    private static Plain decode(PublishRecord wire, int partition) {
        List<RecordHeader> headers = wire.getHeadersList().stream()
                .map(one -> new RecordHeader(
                        one.getKey(), one.hasValue() ? one.getValue().toByteArray() : null))
                .toList();
        return new Plain(
                wire.hasKey() ? wire.getKey().toByteArray() : null,
                wire.hasValue() ? wire.getValue().toByteArray() : null,
                headers,
                null,
                partition);
    }
}
