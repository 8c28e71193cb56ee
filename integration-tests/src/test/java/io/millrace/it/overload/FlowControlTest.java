package io.millrace.it.overload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.millrace.broker.fixture.ProduceCall;
import io.millrace.broker.fixture.StalledFetches;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.WireRecords;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.testing.FullStage;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.ReadRequest;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import io.millrace.v1.SubscribeResponse;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Consumers that stop reading hold a bounded number of bytes and nobody else up. */
@FullStage
final class FlowControlTest {
    private static final int BATCH_BYTES = 1 << 20;
    private static final int BATCHES = 24;
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    @TempDir
    Path directory;

    @Test
    void aStalledConsumerHoldsTwoAnswersAtMostAndOthersGoOn() throws Exception {
        try (TestBroker broker = TestBroker.start(directory, "limits.bytes-in-flight=32MiB")) {
            broker.createTopic("big", 1);
            try (ProduceCall writer = new ProduceCall(broker)) {
                for (int i = 0; i < BATCHES; i++) {
                    writer.send(WireRecords.request("big", 0, batch(i)));
                }
                List<StalledFetches> stalled = List.of(stalled(broker), stalled(broker), stalled(broker));
                stalled.forEach(FlowControlTest::askForAll);
                // Each has its windows full, one answer behind them, and maybe the next one; the rest waits in the log.
                await().during(Duration.ofMillis(500))
                        .atMost(Duration.ofSeconds(20))
                        .untilAsserted(() -> assertThat(figure(broker, "millrace_inflight_bytes{lane=\"read\"}"))
                                .isBetween(1.0, 3 * 2.0 * (BATCH_BYTES + 10_000)));
                assertThat(stalled).allSatisfy(one -> assertThat(one.answers).hasValue(0));

                assertThat(writer.send(WireRecords.request("big", 0, batch(BATCHES)))
                                .getResults(0)
                                .getBaseOffset())
                        .isEqualTo(BATCHES);
                assertThat(WireRecords.fetchOne(broker, "big", 0, BATCHES)
                                .getBatches()
                                .size())
                        .isGreaterThan(BATCH_BYTES / 2);

                stalled.forEach(StalledFetches::goOn);
                await().atMost(Duration.ofSeconds(30))
                        .untilAsserted(() -> assertThat(stalled)
                                .allSatisfy(one -> assertThat(one.answers).hasValue(BATCHES)));
            }
            await().untilAsserted(() -> assertThat(figure(broker, "millrace_inflight_bytes{lane=\"read\"}"))
                    .isZero());
            assertThat(figure(broker, "millrace_inflight_bytes{lane=\"append\"}"))
                    .isZero();
        }
    }

    @Test
    void aStalledConsumerGivesWayOnceOthersNeedTheMemory() throws Exception {
        try (TestBroker broker = tight()) {
            List<StalledFetches> stalled =
                    Stream.generate(() -> stalled(broker)).limit(6).toList();
            askForAll(stalled.get(0));
            await().during(Duration.ofSeconds(1))
                    .atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(figure(broker, "millrace_inflight_bytes{lane=\"read\"}"))
                            .isGreaterThan(0.5 * BATCH_BYTES));
            assertThat(stalled).as("nobody else reads").noneMatch(one -> one.failure.isDone());

            stalled.stream().skip(1).forEach(FlowControlTest::askForAll);
            await().atMost(PATIENCE).until(() -> figure(broker, "millrace_inflight_disconnects_total") > 0);

            assertThat(WireRecords.fetchOne(broker, "big", 0, 3).getBatches().size())
                    .isGreaterThan(BATCH_BYTES / 2);
            stalled.forEach(StalledFetches::goOn);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(stalled)
                            .allSatisfy(one -> assertThat(one.failure.isDone() || one.answers.get() == BATCHES)
                                    .isTrue()));
            assertThat(stalled.stream().filter(one -> one.failure.isDone()))
                    .isNotEmpty()
                    .allSatisfy(one -> assertThat(
                                    Status.fromThrowable(one.failure.join()).getCode())
                            .isEqualTo(Status.Code.CANCELLED));
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(figure(broker, "millrace_inflight_bytes{lane=\"read\"}"))
                            .isZero());
        }
    }

    @Test
    void aStalledSubscriberGivesWayAndMissesNothing() throws Exception {
        try (TestBroker broker = tight()) {
            List<Subscriber> stalled =
                    Stream.generate(() -> new Subscriber(broker)).limit(6).toList();
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(figure(broker, "millrace_inflight_bytes{lane=\"read\"}"))
                            .isGreaterThan(0.5 * BATCH_BYTES));

            assertThat(WireRecords.fetchOne(broker, "big", 0, 3).getBatches().size())
                    .isGreaterThan(BATCH_BYTES / 2);
            stalled.forEach(Subscriber::goOn);
            List<Long> all = LongStream.range(0, BATCHES).boxed().toList();
            assertThat(stalled)
                    .allSatisfy(one -> assertThat(
                                    one.offsets.orTimeout(30, TimeUnit.SECONDS).join())
                            .isEqualTo(all));
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(figure(broker, "millrace_inflight_bytes{lane=\"read\"}"))
                            .isZero());
        }
    }

    @Test
    void streamsAreRefusedWhenTheirStateDoesNotFit() throws Exception {
        try (TestBroker broker = TestBroker.start(directory, "limits.bytes-in-flight=8MiB")) {
            broker.createTopic("wide", 2_000);
            ReadRequest.Builder wide = ReadRequest.newBuilder();
            wide.getBaseBuilder().setTopic("wide");
            ReadRequest.Builder filtered = wide.clone();
            filtered.getBaseBuilder()
                    .addPartitions(0)
                    .addWhereBuilder()
                    .setKey("k")
                    .addAllValues(IntStream.range(0, 5_000)
                            .mapToObj(i -> ByteString.copyFromUtf8("value-" + i))
                            .toList());

            assertThat(openUntilRefused(broker, wide.build())).contains("2000 partitions");
            assertThat(openUntilRefused(broker, filtered.build())).contains("filter values");
        }
    }

    /** Returns the message of the refusal, after all streams have ended. */
    private static String openUntilRefused(TestBroker broker, ReadRequest request) throws Exception {
        List<BlockingClientCall<?, SubscribeResponse>> open = new ArrayList<>();
        StatusException refusal = catchThrowableOfType(StatusException.class, () -> {
            while (open.size() < 100) {
                open.add(FetchServiceGrpc.newBlockingV2Stub(broker.channel()).read(request));
                open.get(open.size() - 1).read();
            }
        });
        assertThat(open).hasSizeBetween(3, 99);
        assertThat(figure(broker, "millrace_inflight_bytes{lane=\"stream\"}")).isBetween(1e6, 12e6);
        open.forEach(stream -> stream.cancel("the test has ended", null));
        await().until(() -> figure(broker, "millrace_inflight_bytes{lane=\"stream\"}") == 0);
        ErrorDetail detail = TestBroker.detail(refusal.getStatus().asRuntimeException(refusal.getTrailers()));
        assertThat(detail.getCode()).isEqualTo(ErrorCode.OVERLOADED);
        return detail.getMessage();
    }

    /** A broker with memory for about three answers, and the records for them. */
    private TestBroker tight() {
        TestBroker broker = TestBroker.start(directory, "limits.bytes-in-flight=8MiB", "limits.stall-time=300ms");
        broker.createTopic("big", 1);
        try (ProduceCall writer = new ProduceCall(broker)) {
            for (int i = 0; i < BATCHES; i++) {
                writer.send(WireRecords.request("big", 0, batch(i)));
            }
        }
        return broker;
    }

    private static ByteBuffer batch(int seed) {
        byte[] value = new byte[BATCH_BYTES - 1000];
        new Random(seed).nextBytes(value);
        BatchBuilder builder = new BatchBuilder(BATCH_BYTES);
        builder.append(1, null, value);
        return builder.build(Compression.NONE);
    }

    private static double figure(TestBroker broker, String name) throws Exception {
        String page = HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + broker.broker.httpPort() + "/metrics"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString())
                .body();
        Matcher matcher =
                Pattern.compile("(?m)^" + Pattern.quote(name) + " (\\S+)$").matcher(page);
        assertThat(matcher.find()).as(name).isTrue();
        return Double.parseDouble(matcher.group(1));
    }

    /** Subscribes to everything and takes nothing until told to. */
    private static final class Subscriber {
        private final CompletableFuture<List<Long>> offsets = new CompletableFuture<>();
        private @Nullable ClientCallStreamObserver<SubscribeRequest> requests;

        private Subscriber(TestBroker broker) {
            SubscribeRequest request = SubscribeRequest.newBuilder()
                    .setTopic("big")
                    .setFrom(StartPoint.newBuilder().setStart(true))
                    .setStopAtEnd(true)
                    .build();
            FetchServiceGrpc.newStub(broker.channel())
                    .subscribe(request, new ClientResponseObserver<SubscribeRequest, SubscribeResponse>() {
                        private final List<Long> read = new ArrayList<>();

                        @Override
                        public void beforeStart(ClientCallStreamObserver<SubscribeRequest> stream) {
                            stream.disableAutoRequestWithInitial(0);
                            requests = stream;
                        }

                        @Override
                        public void onNext(SubscribeResponse answer) {
                            answer.getRecordsList().forEach(record -> read.add(record.getOffset()));
                        }

                        @Override
                        public void onError(Throwable failure) {
                            offsets.completeExceptionally(failure);
                        }

                        @Override
                        public void onCompleted() {
                            offsets.complete(read);
                        }
                    });
        }

        private void goOn() {
            if (requests == null) {
                throw new AssertionError("not started");
            }
            requests.request(1_000);
        }
    }

    private static StalledFetches stalled(TestBroker broker) {
        return new StalledFetches(FetchServiceGrpc.newStub(broker.channel()), answer -> true);
    }

    private static void askForAll(StalledFetches fetches) {
        for (int offset = 0; offset < BATCHES; offset++) {
            fetches.ask(FetchRequest.newBuilder()
                    .setRequestId(offset)
                    .setMaxBytes(BATCH_BYTES / 2)
                    .addParts(FetchPart.newBuilder().setTopic("big").setOffset(offset))
                    .build());
        }
    }
}
