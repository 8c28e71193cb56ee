package io.millrace.it.topic;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.tuple;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;
import com.google.protobuf.DynamicMessage;
import io.grpc.CallOptions;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCall;
import io.millrace.testing.FullStage;
import io.millrace.v1.ClaimPart;
import io.millrace.v1.ClaimRequest;
import io.millrace.v1.CommitPart;
import io.millrace.v1.CommitRequest;
import io.millrace.v1.CommitResult;
import io.millrace.v1.Effect;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.ExpectedEnd;
import io.millrace.v1.FetchPositionsRequest;
import io.millrace.v1.HeaderFilter;
import io.millrace.v1.PartitionStart;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResponse;
import io.millrace.v1.PublishResult;
import io.millrace.v1.RecordHeader;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import io.millrace.v1.SubscribeResponse;
import io.millrace.v1.SubscribedRecord;
import io.millrace.v1.TrimTopicRequest;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** What a client of any language does, with nothing but generated stubs. */
@FullStage
final class PlainClientTest {
    private static TestBroker broker;

    @BeforeAll
    static void borrow(@Shared TestBroker shared) {
        broker = shared;
    }

    /** Some records: keys in turn, numbers as values, and a header that says whether they are even. */
    private static PublishRequest.Builder numbers(String topic, int from, int to) {
        PublishRequest.Builder request = PublishRequest.newBuilder().setTopic(topic);
        for (int i = from; i < to; i++) {
            request.addRecords(PublishRecord.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key" + i % 17))
                    .setValue(ByteString.copyFromUtf8(Integer.toString(i)))
                    .addHeaders(RecordHeader.newBuilder()
                            .setKey("even")
                            .setValue(ByteString.copyFromUtf8(Boolean.toString(i % 2 == 0)))));
        }
        return request;
    }

    private static SubscribeRequest.Builder toTheEnd(String topic) {
        return SubscribeRequest.newBuilder()
                .setTopic(topic)
                .setFrom(StartPoint.newBuilder().setStart(true))
                .setStopAtEnd(true);
    }

    private static List<SubscribeResponse> read(SubscribeRequest.Builder request) {
        List<SubscribeResponse> messages = new ArrayList<>();
        broker.fetch().subscribe(request.build()).forEachRemaining(messages::add);
        return messages;
    }

    private static List<Integer> values(List<SubscribeResponse> messages) {
        return records(messages).stream()
                .map(record -> Integer.valueOf(record.getValue().toStringUtf8()))
                .toList();
    }

    @Test
    void publishesAndSubscribesPlainRecords() {
        broker.createTopic("plain", 4);
        PublishRequest.Builder request = PublishRequest.newBuilder().setTopic("plain");
        for (int i = 0; i < 1_000; i++) {
            request.addRecords(PublishRecord.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key" + i % 17))
                    .setValue(ByteString.copyFromUtf8("value" + i))
                    .setTimestampMillis(1_000 + i));
        }
        PublishResponse published = broker.produce().publish(request.build());
        assertThat(published.getResultsList()).hasSize(1_000).noneMatch(result -> result.hasError());
        List<String> read = new ArrayList<>();
        Iterator<SubscribeResponse> stream = broker.fetch()
                .subscribe(SubscribeRequest.newBuilder()
                        .setTopic("plain")
                        .setFrom(StartPoint.newBuilder().setStart(true))
                        .setStopAtEnd(true)
                        .build());
        stream.forEachRemaining(message -> message.getRecordsList().forEach(record -> {
            read.add(record.getValue().toStringUtf8());
            int index = Integer.parseInt(record.getValue().toStringUtf8().substring(5));
            assertThat(record.getPartition())
                    .isEqualTo(published.getResults(index).getPartition());
            assertThat(record.getOffset()).isEqualTo(published.getResults(index).getOffset());
            assertThat(record.getTimestampMillis()).isEqualTo(1_000 + index);
        }));
        assertThat(read).hasSize(1_000).doesNotHaveDuplicates();
    }

    private static ErrorDetail refusal(PublishRequest request) {
        try {
            throw new AssertionError("stored: " + broker.produce().publish(request));
        } catch (StatusRuntimeException e) {
            return TestBroker.detail(e);
        }
    }

    @Test
    void storesARequestWhereItsPartitionsEndAsExpectedOrNothingOfIt() {
        broker.createTopic("accounts", 2);
        PublishRequest opening = PublishRequest.newBuilder()
                .setTopic("accounts")
                .addRecords(PublishRecord.newBuilder().setPartition(0).setValue(ByteString.copyFromUtf8("a")))
                .addRecords(PublishRecord.newBuilder().setPartition(1).setValue(ByteString.copyFromUtf8("b")))
                .addExpectedEnds(ExpectedEnd.newBuilder().setPartition(0))
                .setProducer("teller")
                .build();
        assertThat(broker.produce().publish(opening).getResultsList())
                .noneMatch(PublishResult::hasError)
                .noneMatch(PublishResult::getDuplicate)
                .extracting(PublishResult::getOffset)
                .containsExactly(0L, 0L);
        assertThat(broker.produce().publish(opening).getResultsList())
                .as("its answer was lost, and it is sent again")
                .allMatch(PublishResult::getDuplicate)
                .extracting(PublishResult::getOffset)
                .containsExactly(0L, 0L);

        ErrorDetail late = refusal(opening.toBuilder().setSequence(1).build());
        assertThat(late.getCode()).isEqualTo(ErrorCode.EXPECTED_OFFSET_MISMATCH);
        assertThat(late.getEffect()).isEqualTo(Effect.NOT_WRITTEN);
        assertThat(late.getLogEnd()).isEqualTo(1);
        assertThat(late.getResource()).isEqualTo("topic/accounts/0");

        PublishRequest.Builder next = PublishRequest.newBuilder()
                .setTopic("accounts")
                .addRecords(PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8("c")))
                .addExpectedEnds(ExpectedEnd.newBuilder().setPartition(1).setOffset(1));
        assertThat(broker.produce().publish(next.build()).getResultsList())
                .as("a record that may go anywhere goes where the condition is")
                .extracting(PublishResult::getPartition, PublishResult::getOffset)
                .containsExactly(tuple(1, 1L));
        ErrorDetail without = refusal(
                next.addExpectedEnds(ExpectedEnd.newBuilder().setPartition(0).setOffset(1))
                        .build());
        assertThat(without.getCode()).isEqualTo(ErrorCode.INVALID_REQUEST);
        assertThat(records(read(toTheEnd("accounts"))))
                .extracting(record -> record.getValue().toStringUtf8())
                .containsExactlyInAnyOrder("a", "b", "c");
    }

    @Test
    void storesWhatComesOfRecordsTogetherWithThePositionOfTheirReader() {
        broker.createTopic("orders", 1);
        broker.createTopic("totals", 1);
        broker.produce().publish(numbers("orders", 0, 3).build());
        ClaimRequest claim = ClaimRequest.newBuilder()
                .setGroup("adders")
                .setMemberId(ByteString.copyFrom(new byte[16]))
                .addParts(ClaimPart.newBuilder().setTopic("orders"))
                .build();
        long old = broker.positions().claim(claim).getResults(0).getOwnerEpoch();
        long epoch = broker.positions().claim(claim).getResults(0).getOwnerEpoch();
        PublishRequest total = PublishRequest.newBuilder()
                .setTopic("totals")
                .addRecords(PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8("3")))
                .setGroup("adders")
                .addPositions(CommitPart.newBuilder()
                        .setTopic("orders")
                        .setOwnerEpoch(epoch)
                        .setFrom(0)
                        .setPosition(3)
                        .setLeaderEpoch(-1))
                .build();
        PublishRequest.Builder zombie = total.toBuilder();
        zombie.getPositionsBuilder(0).setOwnerEpoch(old);
        ErrorDetail fenced = refusal(zombie.build());
        assertThat(fenced.getCode()).isEqualTo(ErrorCode.FENCED);
        assertThat(fenced.getResource()).isEqualTo("topic/orders/0");
        assertThat(broker.produce().publish(total).getResults(0).getOffset()).isZero();
        assertThat(refusal(total).getCode())
                .as("the same records are not handled twice, whoever sends it")
                .isEqualTo(ErrorCode.INVALID_POSITION);
        assertThat(records(read(toTheEnd("totals")))).hasSize(1);
        assertThat(broker.positions()
                        .fetchPositions(FetchPositionsRequest.newBuilder()
                                .setGroup("adders")
                                .setTopic("orders")
                                .build())
                        .getResults(0)
                        .getPosition())
                .isEqualTo(3);
        assertThat(refusal(total.toBuilder().setGroup("nobody").build()).getCode())
                .isEqualTo(ErrorCode.UNKNOWN_GROUP);
    }

    @Test
    void aRequestThatIsSentAgainIsStoredOnce() {
        broker.createTopic("once", 4);
        PublishRequest request = numbers("once", 0, 100)
                .addRecords(PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8("100")))
                .setProducer("importer")
                .build();
        List<PublishResult> first = broker.produce().publish(request).getResultsList();
        assertThat(first).noneMatch(PublishResult::hasError).noneMatch(PublishResult::getDuplicate);
        List<PublishResult> again = broker.produce().publish(request).getResultsList();
        assertThat(again)
                .isEqualTo(first.stream()
                        .map(result -> result.toBuilder().setDuplicate(true).build())
                        .toList());

        PublishRequest next = request.toBuilder().setSequence(1_000).build();
        assertThat(broker.produce().publish(next).getResultsList())
                .noneMatch(PublishResult::hasError)
                .noneMatch(PublishResult::getDuplicate);
        PublishRequest older = request.toBuilder().setSequence(999).build();
        assertThat(broker.produce().publish(older).getResultsList())
                .allMatch(result -> result.getError().getCode() == ErrorCode.OUT_OF_ORDER_SEQUENCE);
        assertThat(broker.produce()
                        .publish(older.toBuilder().setProducer("another").build())
                        .getResultsList())
                .noneMatch(PublishResult::hasError);
        assertThat(values(read(toTheEnd("once")))).hasSize(3 * 101);
    }

    @Test
    void aStreamOfRequestsIsStoredInOrderUpToTheOneThatFails() throws Exception {
        broker.createTopic("stream", 1);
        List<PublishResponse> answers = new ArrayList<>();
        CompletableFuture<Throwable> failure = new CompletableFuture<>();
        StreamObserver<PublishRequest> requests = ProduceServiceGrpc.newStub(broker.channel())
                .publishStream(new StreamObserver<>() {
                    @Override
                    public void onNext(PublishResponse answer) {
                        answers.add(answer);
                    }

                    @Override
                    public void onError(Throwable thrown) {
                        failure.complete(thrown);
                    }

                    @Override
                    public void onCompleted() {
                        failure.completeExceptionally(new AssertionError("it ended as if all was stored"));
                    }
                });
        for (int i = 0; i < 50; i++) {
            PublishRequest.Builder request = numbers("stream", 10 * i, 10 * i + 10);
            if (i == 30) {
                request.getRecordsBuilder(0).setPartition(7);
            }
            requests.onNext(request.build());
        }
        StatusRuntimeException ended = (StatusRuntimeException) failure.get(20, TimeUnit.SECONDS);
        assertThat(TestBroker.detail(ended).getCode()).isEqualTo(ErrorCode.UNKNOWN_PARTITION);
        assertThat(answers).hasSize(31);
        assertThat(values(read(toTheEnd("stream"))))
                .isSorted()
                .hasSize(309)
                .doesNotContain(300)
                .contains(309);
    }

    @Test
    void aGroupGoesOnWhereItCommittedAndHasOneReader() {
        broker.createTopic("resumed", 3);
        broker.produce().publish(numbers("resumed", 0, 1_000).build());
        SubscribeRequest.Builder asGroup = toTheEnd("resumed").clearFrom().setGroup("billing");
        List<SubscribeResponse> first = read(asGroup);
        assertThat(values(first)).hasSize(1_000);
        List<CommitPart> positions = first.stream()
                .flatMap(message -> message.getPositionsList().stream())
                .toList();
        assertThat(positions).extracting(CommitPart::getPartition).contains(0, 1, 2);
        assertThat(commit(positions.stream()
                        .filter(position -> position.getPartition() != 2)
                        .toList()))
                .noneMatch(CommitResult::hasError);

        List<SubscribeResponse> second = read(asGroup);
        assertThat(records(second))
                .containsExactlyElementsOf(records(first).stream()
                        .filter(record -> record.getPartition() == 2)
                        .toList())
                .isNotEmpty();
        assertThat(commit(positions))
                .as("another one has read for the group since")
                .isNotEmpty()
                .allMatch(result -> result.getError().getCode() == ErrorCode.FENCED);
    }

    @Test
    void sequencesBeyond31BitsAreDistinct() {
        broker.createTopic("wide", 1);
        long now = System.currentTimeMillis();
        for (long sequence :
                List.of(1L, (1L << 32) + 1, (1L << 33) + 1, now, now + 5, 1L << 60, (1L << 60) + (3L << 29))) {
            PublishRequest request = numbers("wide", 0, 1)
                    .setProducer(sequence < now ? "counter" : "clock")
                    .setSequence(sequence)
                    .build();
            PublishResult first = broker.produce().publish(request).getResults(0);
            assertThat(first.hasError() || first.getDuplicate())
                    .as("%d: %s", sequence, first)
                    .isFalse();
            assertThat(broker.produce().publish(request).getResults(0))
                    .isEqualTo(first.toBuilder().setDuplicate(true).build());
        }
        assertThat(records(read(toTheEnd("wide")))).hasSize(7);
    }

    @Test
    void aLargeRecordHasAResponseToItself() {
        broker.createTopic("mixed", 1);
        int large = (4 << 20) - 1_000;
        for (int bytes : List.of(50_000, large, 50_000)) {
            PublishRequest.Builder request = PublishRequest.newBuilder().setTopic("mixed");
            request.addRecordsBuilder().setValue(ByteString.copyFrom(new byte[bytes]));
            assertThat(broker.produce().publish(request.build()).getResultsList())
                    .noneMatch(PublishResult::hasError);
        }
        List<SubscribeResponse> messages = read(toTheEnd("mixed"));
        assertThat(records(messages))
                .extracting(record -> record.getValue().size())
                .containsExactly(50_000, large, 50_000);
        assertThat(messages).allMatch(message -> message.getSerializedSize() <= 4 << 20);
    }

    @Test
    void aGroupIsToldWhatWasDeletedBeforeItRead() {
        broker.createTopic("expiring", 1);
        SubscribeRequest.Builder request = toTheEnd("expiring").setGroup("late");
        assertThat(records(read(request))).isEmpty();
        broker.produce().publish(numbers("expiring", 0, 10).build());
        broker.admin()
                .trimTopic(TrimTopicRequest.newBuilder()
                        .setName("expiring")
                        .addPartitions(PartitionStart.newBuilder().setLogStart(7))
                        .build());
        assertThatExceptionOfType(StatusRuntimeException.class)
                .isThrownBy(() -> read(request))
                .satisfies(e -> assertThat(TestBroker.detail(e).getLostTo()).isEqualTo(7));
    }

    private static List<SubscribedRecord> records(List<SubscribeResponse> messages) {
        return messages.stream()
                .flatMap(message -> message.getRecordsList().stream())
                .toList();
    }

    private static List<CommitResult> commit(List<CommitPart> positions) {
        return broker.positions()
                .commit(CommitRequest.newBuilder()
                        .setGroup("billing")
                        .addAllParts(positions)
                        .build())
                .getResultsList();
    }

    @Test
    void theReaderBeforeIsToldThatItIsFenced() {
        broker.createTopic("taken", 1);
        SubscribeRequest.Builder endless =
                SubscribeRequest.newBuilder().setTopic("taken").setGroup("one");
        Iterator<SubscribeResponse> before = broker.fetch().subscribe(endless.build());
        broker.produce().publish(numbers("taken", 0, 1).build());
        assertThat(values(List.of(before.next()))).containsExactly(0);
        Iterator<SubscribeResponse> after = broker.fetch().subscribe(endless.build());
        assertThat(values(List.of(after.next()))).containsExactly(0);
        broker.produce().publish(numbers("taken", 1, 2).build());
        assertThat(values(List.of(after.next()))).containsExactly(1);
        assertThatExceptionOfType(StatusRuntimeException.class)
                .isThrownBy(before::hasNext)
                .satisfies(e -> assertThat(TestBroker.detail(e).getCode()).isEqualTo(ErrorCode.FENCED));
    }

    @Test
    void onlyWhatPassesTheFilterIsSent() {
        broker.createTopic("filtered", 2);
        broker.produce().publish(numbers("filtered", 0, 100).build());
        List<SubscribeResponse> even = read(toTheEnd("filtered")
                .addWhere(HeaderFilter.newBuilder().setKey("even").addValues(ByteString.copyFromUtf8("true"))));
        assertThat(values(even)).hasSize(50).allMatch(value -> value % 2 == 0);
        assertThat(records(read(toTheEnd("filtered").setWithoutValues(true))))
                .hasSize(100)
                .noneMatch(SubscribedRecord::hasValue)
                .allMatch(record -> record.getHeadersCount() == 1);
    }

    /** As a tool does that is given an address and a name. */
    @Test
    void reflectionTellsAToolAllThatItNeedsForACall() throws Exception {
        broker.createTopic("reflected", 3);
        ServiceDescriptor service;
        try (TestCall<ServerReflectionRequest, ServerReflectionResponse> reflection =
                new TestCall<>(ServerReflectionGrpc.newStub(broker.channel())::serverReflectionInfo)) {
            assertThat(reflection
                            .send(ServerReflectionRequest.newBuilder()
                                    .setListServices("*")
                                    .build())
                            .getListServicesResponse()
                            .getServiceList())
                    .extracting(ServiceResponse::getName)
                    .contains(
                            "millrace.v1.AdminService",
                            "millrace.v1.FetchService",
                            "millrace.v1.PositionService",
                            "millrace.v1.ProduceService");
            Map<String, FileDescriptorProto> files = new HashMap<>();
            for (ByteString file : reflection
                    .send(ServerReflectionRequest.newBuilder()
                            .setFileContainingSymbol("millrace.v1.AdminService")
                            .build())
                    .getFileDescriptorResponse()
                    .getFileDescriptorProtoList()) {
                FileDescriptorProto parsed = FileDescriptorProto.parseFrom(file);
                files.put(parsed.getName(), parsed);
            }
            service = built("millrace/v1/admin.proto", files).findServiceByName("AdminService");
        }
        MethodDescriptor method = service.findMethodByName("DescribeTopic");
        DynamicMessage request = DynamicMessage.newBuilder(method.getInputType())
                .setField(method.getInputType().findFieldByName("name"), "reflected")
                .build();
        DynamicMessage answer = ClientCalls.blockingUnaryCall(
                broker.channel(),
                io.grpc.MethodDescriptor.<DynamicMessage, DynamicMessage>newBuilder()
                        .setType(io.grpc.MethodDescriptor.MethodType.UNARY)
                        .setFullMethodName(service.getFullName() + "/" + method.getName())
                        .setRequestMarshaller(
                                ProtoUtils.marshaller(DynamicMessage.getDefaultInstance(method.getInputType())))
                        .setResponseMarshaller(
                                ProtoUtils.marshaller(DynamicMessage.getDefaultInstance(method.getOutputType())))
                        .build(),
                CallOptions.DEFAULT.withDeadlineAfter(20, TimeUnit.SECONDS),
                request);
        assertThat(answer.toString()).contains("name: \"reflected\"");
    }

    private static FileDescriptor built(String name, Map<String, FileDescriptorProto> files) throws Exception {
        FileDescriptorProto file = Objects.requireNonNull(files.get(name), name);
        FileDescriptor[] needed = new FileDescriptor[file.getDependencyCount()];
        for (int i = 0; i < needed.length; i++) {
            needed[i] = built(file.getDependency(i), files);
        }
        return FileDescriptor.buildFrom(file, needed);
    }
}
