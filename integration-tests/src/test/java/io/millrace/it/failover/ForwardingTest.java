package io.millrace.it.failover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.fixture.PreferredLeaders;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.StalledFetches;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCall;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.WireRecords;
import io.millrace.it.load.Pace;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.testing.FullStage;
import io.millrace.v1.ClaimPart;
import io.millrace.v1.ClaimRequest;
import io.millrace.v1.ClaimResult;
import io.millrace.v1.CommitPart;
import io.millrace.v1.CommitRequest;
import io.millrace.v1.CommitResult;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.ExpectedEnd;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchPositionsRequest;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchResult;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.FetchSessionStep;
import io.millrace.v1.ListOffsetsRequest;
import io.millrace.v1.OffsetAnswer;
import io.millrace.v1.OffsetQuery;
import io.millrace.v1.OpenProducerRequest;
import io.millrace.v1.PositionResult;
import io.millrace.v1.PositionServiceGrpc;
import io.millrace.v1.ProduceRequest;
import io.millrace.v1.ProduceResponse;
import io.millrace.v1.ProduceResult;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResponse;
import io.millrace.v1.PublishResult;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import io.millrace.v1.SubscribeResponse;
import io.millrace.v1.SubscribedRecord;
import io.millrace.v1.TopicDescription;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client that reaches one broker of three uses all partitions, whoever leads them. */
@FullStage
final class ForwardingTest {
    private static final int PARTITIONS = 6;
    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final int BIG = 1 << 20;

    @TempDir
    Path directory;

    private static TestCall<ProduceRequest, ProduceResponse> produce(TestBroker broker) {
        return new TestCall<>(ProduceServiceGrpc.newStub(broker.forwardingChannel())::produce);
    }

    private static TestCall<FetchRequest, FetchResponse> fetch(TestBroker broker) {
        return new TestCall<>(FetchServiceGrpc.newStub(broker.forwardingChannel())::fetch);
    }

    /** Its partitions have all three brokers as leaders. By partition. */
    private static Map<Integer, Integer> spread(TestCluster cluster, String name) {
        // Who asks a leader that is about to hand over gets NOT_LEADER, and nothing that waits.
        PreferredLeaders.elect(cluster);
        TopicDescription topic = cluster.createTopic(1, name, PARTITIONS);
        Map<Integer, Integer> leaders = new TreeMap<>();
        await("leaders are spread").atMost(PATIENCE).until(() -> {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                leaders.put(partition, cluster.leader(1, topic, partition));
            }
            return List.of(1, 2, 3).stream().allMatch(leaders::containsValue);
        });
        return leaders;
    }

    private static FetchRequest ask(String topic, long[] from, int maxWaitMillis) {
        FetchRequest.Builder request =
                FetchRequest.newBuilder().setRequestId(7).setMaxBytes(BIG).setMaxWaitMillis(maxWaitMillis);
        for (int partition = 0; partition < from.length; partition++) {
            request.addParts(FetchPart.newBuilder()
                    .setTopic(topic)
                    .setPartition(partition)
                    .setOffset(from[partition])
                    .setMaxBytes(BIG));
        }
        return request.build();
    }

    /** All values of all partitions up to the ends given, in order. */
    private static List<List<String>> readAll(TestBroker broker, String topic, long[] ends) {
        List<List<String>> values = new ArrayList<>();
        IntStream.range(0, ends.length).forEach(partition -> values.add(new ArrayList<>()));
        long[] next = new long[ends.length];
        try (TestCall<FetchRequest, FetchResponse> reader = fetch(broker)) {
            await("all is read").atMost(PATIENCE).until(() -> {
                FetchResponse response = reader.send(ask(topic, next, 1_000));
                assertThat(response.getRequestId()).isEqualTo(7);
                for (FetchResult result : response.getResultsList()) {
                    List<String> found = WireRecords.values(result);
                    values.get(result.getPart()).addAll(found);
                    next[result.getPart()] += found.size();
                }
                return IntStream.range(0, ends.length).allMatch(partition -> next[partition] >= ends[partition]);
            });
        }
        return values;
    }

    @Test
    void oneBrokerIsEnough(@Shared TestCluster cluster) throws Exception {
        Map<Integer, Integer> leaders = spread(cluster, "t");
        List<Counters> earlier = cluster.brokers().stream().map(Counters::of).toList();
        for (int id : cluster.ids()) {
            TestBroker broker = cluster.broker(id);
            ProduceRequest.Builder all = ProduceRequest.newBuilder().setRequestId(id);
            for (int partition = 0; partition < PARTITIONS; partition++) {
                all.addParts(
                        WireRecords.batch("t", partition, id + "-" + partition).getParts(0));
            }
            all.addParts(WireRecords.batch("t", PARTITIONS, "nowhere").getParts(0));
            try (TestCall<ProduceRequest, ProduceResponse> writer = produce(broker)) {
                ProduceResponse response = writer.send(all.build());
                assertThat(response.getRequestId()).isEqualTo(id);
                assertThat(response.getResultsList().subList(0, PARTITIONS)).allSatisfy(result -> {
                    assertThat(result.hasError()).as(result.toString()).isFalse();
                    assertThat(result.getBaseOffset()).isEqualTo(id - 1);
                });
                assertThat(response.getResults(PARTITIONS).getError().getCode()).isEqualTo(ErrorCode.UNKNOWN_PARTITION);
            }
        }
        long[] ends = new long[PARTITIONS];
        java.util.Arrays.fill(ends, 3);
        for (int id : cluster.ids()) {
            List<List<String>> values = readAll(cluster.broker(id), "t", ends);
            for (int partition = 0; partition < PARTITIONS; partition++) {
                assertThat(values.get(partition)).containsExactly("1-" + partition, "2-" + partition, "3-" + partition);
            }
        }
        offsetsAndPositions(cluster.broker(2));
        publishes(cluster.broker(3), cluster.broker(1));
        subscribes(cluster.broker(1));
        assertThat(leaders).containsValue(1);
        redirectsASessionAndARack(cluster.broker(1), leaders);
        for (int id : cluster.ids()) {
            Counters before = earlier.get(id - 1);
            Counters after = Counters.of(cluster.broker(id));
            assertThat(after.requests()).isGreaterThan(before.requests());
            assertThat(after.bytes()).isGreaterThan(before.bytes());
            assertThat(after.failures()).isEqualTo(before.failures());
        }
        appendsOnConditions(cluster.broker(2));
        transforms(cluster.broker(3));
    }

    private static void redirectsASessionAndARack(TestBroker broker, Map<Integer, Integer> leaders) {
        FetchRequest.Builder session = ask("t", new long[PARTITIONS], 0).toBuilder();
        session.setSession(FetchSessionStep.SESSION_OPEN)
                .getPartsBuilderList()
                .forEach(part -> part.setSlot(part.getPartition()));
        FetchRequest.Builder rack =
                ask("t", new long[PARTITIONS], 0).toBuilder().setRack("elsewhere");
        for (FetchRequest.Builder request : List.of(session, rack)) {
            try (TestCall<FetchRequest, FetchResponse> reader = fetch(broker)) {
                assertThat(reader.send(request.build()).getResultsList())
                        .filteredOn(result -> result.getError().getCode() == ErrorCode.NOT_LEADER)
                        .hasSize(PARTITIONS - Collections.frequency(leaders.values(), broker.id()));
            }
        }
    }

    @Test
    void aSubscriptionReadsABacklogInFewRoundTrips(@Shared TestCluster cluster) {
        TestBroker other = cluster.broker(cluster.leader(1, cluster.createTopic(1, "backlog", 1), 0) % 3 + 1);
        int batches = 24;
        try (TestCall<ProduceRequest, ProduceResponse> writer = produce(other)) {
            for (int i = 0; i < batches; i++) {
                assertThat(writer.send(WireRecords.request("backlog", 0, bigBatch(i)))
                                .getResults(0)
                                .getBaseOffset())
                        .isEqualTo(i);
            }
        }
        double before = Counters.of(other).requests();
        SubscribeRequest.Builder request =
                SubscribeRequest.newBuilder().setTopic("backlog").setStopAtEnd(true);
        request.getFromBuilder().setStart(true);
        assertThat(FetchServiceGrpc.newBlockingStub(other.forwardingChannel()).subscribe(request.build()))
                .toIterable()
                .flatExtracting(SubscribeResponse::getRecordsList)
                .hasSize(batches);
        assertThat(Counters.of(other).requests() - before).isBetween(1.0, batches / 2.0);
    }

    private record Counters(double requests, double bytes, double failures) {
        static Counters of(TestBroker broker) {
            return new Counters(
                    figure(broker, "millrace_forwarded_requests_total"),
                    figure(broker, "millrace_forwarded_bytes_total"),
                    figure(broker, "millrace_forwarded_failures_total"));
        }
    }

    private static void offsetsAndPositions(TestBroker broker) {
        ListOffsetsRequest.Builder queries = ListOffsetsRequest.newBuilder();
        ClaimRequest.Builder claim = ClaimRequest.newBuilder()
                .setGroup("g")
                .setMemberId(ByteString.copyFrom(new byte[16]))
                .setStart(StartPoint.newBuilder().setOffset(1));
        for (int partition = 0; partition < PARTITIONS; partition++) {
            queries.addQueries(OffsetQuery.newBuilder()
                    .setTopic("t")
                    .setPartition(partition)
                    .setPoint(StartPoint.newBuilder().setEnd(true)));
            claim.addParts(ClaimPart.newBuilder().setTopic("t").setPartition(partition));
        }
        FetchServiceGrpc.FetchServiceBlockingStub reads = FetchServiceGrpc.newBlockingStub(broker.forwardingChannel());
        List<OffsetAnswer> offsets = served(
                () -> reads.withDeadlineAfter(20, TimeUnit.SECONDS)
                        .listOffsets(queries.build())
                        .getAnswersList(),
                OffsetAnswer::hasError);
        assertThat(offsets)
                .hasSize(PARTITIONS)
                .allSatisfy(one -> assertThat(one.getOffset()).isEqualTo(3));

        PositionServiceGrpc.PositionServiceBlockingStub positions =
                PositionServiceGrpc.newBlockingStub(broker.forwardingChannel()).withDeadlineAfter(60, TimeUnit.SECONDS);
        List<ClaimResult> claimed =
                served(() -> positions.claim(claim.build()).getResultsList(), ClaimResult::hasError);
        assertThat(claimed)
                .hasSize(PARTITIONS)
                .allSatisfy(one -> assertThat(one.getPosition()).isEqualTo(1));
        CommitRequest.Builder commit = CommitRequest.newBuilder().setGroup("g");
        for (int partition = 0; partition < PARTITIONS; partition++) {
            commit.addParts(CommitPart.newBuilder()
                    .setTopic("t")
                    .setPartition(partition)
                    .setOwnerEpoch(claimed.get(partition).getOwnerEpoch())
                    .setPosition(partition % 2 + 2)
                    .setLeaderEpoch(-1));
        }
        assertThat(served(() -> positions.commit(commit.build()).getResultsList(), CommitResult::hasError))
                .hasSize(PARTITIONS);
        List<PositionResult> standing = served(
                () -> positions
                        .fetchPositions(FetchPositionsRequest.newBuilder()
                                .setGroup("g")
                                .setTopic("t")
                                .build())
                        .getResultsList(),
                PositionResult::hasError);
        assertThat(standing).extracting(PositionResult::getPartition).containsExactly(0, 1, 2, 3, 4, 5);
        assertThat(standing).extracting(PositionResult::getPosition).containsExactly(2L, 3L, 2L, 3L, 2L, 3L);
    }

    /** Asks again while a shard is between two leaders. */
    private static <R> List<R> served(Supplier<List<R>> call, Predicate<R> isRefused) {
        List<R> results = new ArrayList<>();
        await("all parts are served").atMost(PATIENCE).until(() -> {
            results.clear();
            results.addAll(call.get());
            return results.stream().noneMatch(isRefused);
        });
        return results;
    }

    /** What is sent again, through another broker, is stored once. */
    private static void publishes(TestBroker broker, TestBroker another) {
        PublishRequest.Builder request =
                PublishRequest.newBuilder().setTopic("t").setProducer("plain").setSequence(7);
        request.addRecords(PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8("value-0")));
        for (int i = 1; i < 60; i++) {
            request.addRecords(PublishRecord.newBuilder()
                    .setKey(ByteString.copyFromUtf8("key-" + i))
                    .setValue(ByteString.copyFromUtf8("value-" + i)));
        }
        List<PublishResult> placed = served(
                () -> ProduceServiceGrpc.newBlockingStub(broker.forwardingChannel())
                        .withDeadlineAfter(20, TimeUnit.SECONDS)
                        .publish(request.build())
                        .getResultsList(),
                PublishResult::hasError);
        assertThat(placed).hasSize(60);
        try (TestCall<PublishRequest, PublishResponse> stream =
                new TestCall<>(ProduceServiceGrpc.newStub(another.forwardingChannel())::publishStream)) {
            assertThat(stream.send(request.build()).getResultsList())
                    .isEqualTo(placed.stream()
                            .map(one -> one.toBuilder().setDuplicate(true).build())
                            .toList());
        }
        assertThat(placed).extracting(PublishResult::getPartition).contains(0, 1, 2, 3, 4, 5);
        long[] ends = new long[PARTITIONS];
        placed.forEach(one -> ends[one.getPartition()] = Math.max(ends[one.getPartition()], one.getOffset() + 1));
        List<List<String>> values = readAll(broker, "t", ends);
        for (int i = 0; i < placed.size(); i++) {
            assertThat(values.get(placed.get(i).getPartition())
                            .get((int) placed.get(i).getOffset()))
                    .isEqualTo("value-" + i);
        }
    }

    /** Conditions are judged by those who lead; what is stored as one lies in one shard. */
    private static void appendsOnConditions(TestBroker broker) {
        ListOffsetsRequest.Builder queries = ListOffsetsRequest.newBuilder();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            queries.addQueries(OffsetQuery.newBuilder()
                    .setTopic("t")
                    .setPartition(partition)
                    .setPoint(StartPoint.newBuilder().setEnd(true)));
        }
        List<OffsetAnswer> ends = served(
                () -> FetchServiceGrpc.newBlockingStub(broker.forwardingChannel())
                        .withDeadlineAfter(20, TimeUnit.SECONDS)
                        .listOffsets(queries.build())
                        .getAnswersList(),
                OffsetAnswer::hasError);
        ProduceServiceGrpc.ProduceServiceBlockingStub writes =
                ProduceServiceGrpc.newBlockingStub(broker.forwardingChannel()).withDeadlineAfter(60, TimeUnit.SECONDS);
        PublishRequest.Builder everywhere = PublishRequest.newBuilder().setTopic("t");
        try (TestCall<ProduceRequest, ProduceResponse> stream = produce(broker)) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                long end = ends.get(partition).getOffset();
                PublishRequest one = PublishRequest.newBuilder()
                        .setTopic("t")
                        .addRecords(PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8("x")))
                        .addExpectedEnds(
                                ExpectedEnd.newBuilder().setPartition(partition).setOffset(end))
                        .build();
                everywhere.addAllRecords(one.getRecordsList()).addAllExpectedEnds(one.getExpectedEndsList());
                assertThat(writes.publish(one).getResults(0).getOffset()).isEqualTo(end);
                assertMoved(refusal(writes, one), end + 1);

                ProduceRequest batch = WireRecords.batch("t", partition, "y");
                ProduceResult late = stream.send(batch.toBuilder()
                                .setParts(0, batch.getParts(0).toBuilder().setExpectedEndOffset(end))
                                .build())
                        .getResults(0);
                assertMoved(late.getError(), end + 1);
                ProduceResult right = stream.send(batch.toBuilder()
                                .setParts(0, batch.getParts(0).toBuilder().setExpectedEndOffset(end + 1))
                                .build())
                        .getResults(0);
                assertThat(right.getBaseOffset()).isEqualTo(end + 1);
            }
        }
        // One record for each partition, so that each condition has one.
        for (int partition = 0; partition < PARTITIONS; partition++) {
            everywhere.getRecordsBuilder(partition).setPartition(partition);
        }
        assertThat(refusal(writes, everywhere.build()).getCode()).isEqualTo(ErrorCode.DIFFERENT_SHARDS);
    }

    /** Records of each partition of a topic beside it, with the position of a group: as one, at whoever leads both. */
    private static void transforms(TestBroker broker) {
        broker.admin()
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName("copies")
                        .setBeside("t")
                        .build());
        PositionServiceGrpc.PositionServiceBlockingStub positions =
                PositionServiceGrpc.newBlockingStub(broker.forwardingChannel()).withDeadlineAfter(60, TimeUnit.SECONDS);
        ProduceServiceGrpc.ProduceServiceBlockingStub writes =
                ProduceServiceGrpc.newBlockingStub(broker.forwardingChannel()).withDeadlineAfter(60, TimeUnit.SECONDS);
        ClaimRequest.Builder claim = ClaimRequest.newBuilder()
                .setGroup("copiers")
                .setMemberId(ByteString.copyFrom(new byte[16]))
                .setStart(StartPoint.newBuilder().setStart(true));
        for (int partition = 0; partition < PARTITIONS; partition++) {
            claim.addParts(ClaimPart.newBuilder().setTopic("t").setPartition(partition));
        }
        List<ClaimResult> claimed =
                served(() -> positions.claim(claim.build()).getResultsList(), ClaimResult::hasError);
        PublishRequest.Builder all =
                PublishRequest.newBuilder().setTopic("copies").setGroup("copiers");
        for (int partition = 0; partition < PARTITIONS; partition++) {
            CommitPart move = CommitPart.newBuilder()
                    .setTopic("t")
                    .setPartition(partition)
                    .setOwnerEpoch(claimed.get(partition).getOwnerEpoch())
                    .setFrom(0)
                    .setPosition(1)
                    .build();
            PublishRequest one = PublishRequest.newBuilder()
                    .setTopic("copies")
                    .setGroup("copiers")
                    .addRecords(PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8("copy")))
                    .addPositions(move)
                    .build();
            all.addPositions(move);
            assertThat(writes.publish(one).getResults(0).hasError()).isFalse();
            assertThat(refusal(writes, one).getCode()).isEqualTo(ErrorCode.INVALID_POSITION);
        }
        assertThat(refusal(writes, all.build()).getCode()).isEqualTo(ErrorCode.DIFFERENT_SHARDS);
    }

    private static void assertMoved(ErrorDetail error, long end) {
        assertThat(error.getCode()).isEqualTo(ErrorCode.EXPECTED_OFFSET_MISMATCH);
        assertThat(error.getLogEnd()).isEqualTo(end);
    }

    private static ErrorDetail refusal(ProduceServiceGrpc.ProduceServiceBlockingStub writes, PublishRequest request) {
        try {
            throw new AssertionError("stored: " + writes.publish(request));
        } catch (StatusRuntimeException e) {
            return TestBroker.detail(e);
        }
    }

    /** By a group, so that claims, reads and commits are passed on. */
    private static void subscribes(TestBroker broker) {
        SubscribeRequest asGroup = SubscribeRequest.newBuilder()
                .setTopic("t")
                .setGroup("plain")
                .setStopAtEnd(true)
                .build();
        List<SubscribeResponse> messages = new ArrayList<>();
        await("a subscription begins").atMost(PATIENCE).until(() -> {
            messages.clear();
            try {
                FetchServiceGrpc.newBlockingStub(broker.forwardingChannel())
                        .withDeadlineAfter(20, TimeUnit.SECONDS)
                        .subscribe(asGroup)
                        .forEachRemaining(messages::add);
                return true;
            } catch (StatusRuntimeException e) {
                assertThat(TestBroker.detail(e).getRetryable()).as(e.toString()).isTrue();
                return false;
            }
        });
        long[] ends = new long[PARTITIONS];
        List<List<String>> values = new ArrayList<>();
        IntStream.range(0, PARTITIONS).forEach(partition -> values.add(new ArrayList<>()));
        messages.forEach(message -> {
            message.getRecordsList()
                    .forEach(record -> values.get(record.getPartition())
                            .add(record.getValue().toStringUtf8()));
            message.getPositionsList().forEach(position -> ends[position.getPartition()] = position.getPosition());
        });
        assertThat(values.stream().mapToInt(List::size).sum()).isEqualTo(PARTITIONS * 3 + 60);
        assertThat(values).isEqualTo(readAll(broker, "t", ends));
        CommitRequest.Builder commit = CommitRequest.newBuilder().setGroup("plain");
        messages.forEach(message -> commit.addAllParts(message.getPositionsList()));
        served(
                () -> PositionServiceGrpc.newBlockingStub(broker.forwardingChannel())
                        .withDeadlineAfter(20, TimeUnit.SECONDS)
                        .commit(commit.build())
                        .getResultsList(),
                CommitResult::hasError);
    }

    @Test
    void aLongWaitEndsWithWhatAnyLeaderGets(@Shared TestCluster cluster) {
        spread(cluster, "t");
        long[] next = new long[PARTITIONS];
        // Far longer than the test waits for an answer.
        FetchRequest all = ask("t", next, 600_000);
        try (TestCall<FetchRequest, FetchResponse> reader = fetch(cluster.broker(1));
                TestCall<ProduceRequest, ProduceResponse> writer = produce(cluster.broker(1))) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                // One of all leaders' partitions, one of a single one's.
                reader.sendOnly(ask("t", next, 600_000));
                FetchRequest.Builder single = all.toBuilder().clearParts().setRequestId(8);
                reader.sendOnly(
                        single.addParts(all.getParts(partition).toBuilder().setOffset(next[partition]))
                                .build());
                await().atMost(PATIENCE).until(() -> figure(cluster.broker(1), "millrace_grpc_calls") >= 2);
                assertThat(writer.send(WireRecords.batch("t", partition, "v"))
                                .getResults(0)
                                .hasError())
                        .isFalse();
                for (int answers = 0; answers < 2; answers++) {
                    FetchResponse response = reader.next();
                    List<FetchResult> found = response.getResultsList().stream()
                            .filter(result -> !result.getBatches().isEmpty())
                            .toList();
                    assertThat(found).hasSize(1);
                    assertThat(found.get(0).getPart()).isEqualTo(response.getRequestId() == 8 ? 0 : partition);
                    assertThat(WireRecords.values(found.get(0))).containsExactly("v");
                }
                next[partition]++;
            }
        }
    }

    @Test
    void whatWaitsElsewhereDoesNotHoldUpAStop() {
        try (TestCluster cluster = TestCluster.start(directory, 3, "stop.grace=60s")) {
            spread(cluster, "t");
            try (TestCall<FetchRequest, FetchResponse> reader = fetch(cluster.broker(1))) {
                reader.sendOnly(ask("t", new long[PARTITIONS], 600_000));
                await().atMost(PATIENCE)
                        .until(() -> figure(cluster.broker(1), "millrace_forwarded_requests_total") >= 4);
                CompletableFuture<Void> stopped = CompletableFuture.runAsync(cluster.broker(1).broker::close);
                reader.next();
                assertThat(TestBroker.detail(reader.failure()).getCode()).isEqualTo(ErrorCode.STOPPING);
                stopped.orTimeout(40, TimeUnit.SECONDS).join();
            }
        }
    }

    @Test
    void aLeaderStopsAndNothingAcknowledgedIsLost(@Shared TestCluster cluster) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(PARTITIONS);
        try {
            spread(cluster, "t");
            AtomicBoolean isOver = new AtomicBoolean();
            List<Writer> writers = new ArrayList<>();
            List<CompletableFuture<Void>> done = new ArrayList<>();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                Writer writer = new Writer(cluster.broker(1), partition, Pace.of(() -> !isOver.get()));
                writers.add(writer);
                done.add(CompletableFuture.runAsync(writer, threads));
            }
            Follower follower = Follower.begin(cluster.broker(1));
            awaitMore(writers, 20);
            cluster.stop(2);
            awaitMore(writers, 20);
            cluster.start(2);
            awaitMore(writers, 20);
            cluster.stop(3);
            awaitMore(writers, 20);
            isOver.set(true);
            CompletableFuture.allOf(done.toArray(CompletableFuture[]::new))
                    .orTimeout(30, TimeUnit.SECONDS)
                    .join();
            long[] ends =
                    writers.stream().mapToLong(one -> one.acknowledged.get()).toArray();
            List<List<String>> values = readAll(cluster.broker(1), "t", ends);
            for (int partition = 0; partition < PARTITIONS; partition++) {
                assertThat(values.get(partition))
                        .as("partition %d", partition)
                        .isEqualTo(IntStream.range(0, (int) ends[partition])
                                .mapToObj(Integer::toString)
                                .toList());
            }
            await("the subscription has gone on all the time")
                    .atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(follower.values()).isEqualTo(values));
        } finally {
            threads.shutdownNow();
        }
    }

    /** Subscribes to all partitions through one broker, and keeps what it is sent. */
    private static final class Follower implements StreamObserver<SubscribeResponse> {
        private final List<SubscribedRecord> records = new CopyOnWriteArrayList<>();
        private volatile @Nullable Throwable failure;

        private static Follower begin(TestBroker broker) {
            Follower follower = new Follower();
            follower.subscribe(broker);
            await("a subscription begins")
                    .atMost(PATIENCE)
                    .until(() -> !follower.records.isEmpty() || follower.failure != null);
            assertThat(follower.failure).isNull();
            return follower;
        }

        private void subscribe(TestBroker broker) {
            FetchServiceGrpc.newStub(broker.forwardingChannel())
                    .subscribe(
                            SubscribeRequest.newBuilder()
                                    .setTopic("t")
                                    .setFrom(StartPoint.newBuilder().setStart(true))
                                    .build(),
                            this);
        }

        private List<List<String>> values() {
            assertThat(failure).isNull();
            return IntStream.range(0, PARTITIONS)
                    .mapToObj(partition -> records.stream()
                            .filter(record -> record.getPartition() == partition)
                            .map(record -> record.getValue().toStringUtf8())
                            .toList())
                    .toList();
        }

        @Override
        public void onNext(SubscribeResponse message) {
            records.addAll(message.getRecordsList());
        }

        @Override
        public void onError(Throwable thrown) {
            failure = thrown;
        }

        @Override
        public void onCompleted() {
            failure = new AssertionError("it has no end");
        }
    }

    private static void awaitMore(List<Writer> writers, int count) {
        int[] least =
                writers.stream().mapToInt(one -> one.acknowledged.get() + count).toArray();
        await("each partition takes more")
                .atMost(Duration.ofSeconds(60))
                .until(() -> IntStream.range(0, least.length)
                        .allMatch(i -> writers.get(i).acknowledged.get() >= least[i]));
    }

    /** An idempotent producer of one partition: numbers, one by one, each again until it is acknowledged. */
    private static final class Writer implements Runnable {
        private final TestBroker broker;
        private final int partition;
        private final BooleanSupplier isDue;
        private final AtomicInteger acknowledged = new AtomicInteger();

        private Writer(TestBroker broker, int partition, BooleanSupplier isDue) {
            this.broker = broker;
            this.partition = partition;
            this.isDue = isDue;
        }

        @Override
        public void run() {
            long id = broker.produce()
                    .openProducer(OpenProducerRequest.getDefaultInstance())
                    .getProducerId();
            try (TestCall<ProduceRequest, ProduceResponse> writer = produce(broker)) {
                while (isDue.getAsBoolean()) {
                    int sequence = acknowledged.get();
                    BatchBuilder builder = new BatchBuilder(64);
                    builder.append(1, null, Integer.toString(sequence).getBytes(StandardCharsets.UTF_8));
                    ProduceResult result = writer.send(WireRecords.request(
                                    "t", partition, builder.build(Compression.NONE, id, (short) 0, sequence)))
                            .getResults(0);
                    if (!result.hasError()) {
                        assertThat(result.getBaseOffset()).isEqualTo(sequence);
                        acknowledged.incrementAndGet();
                    } else {
                        assertThat(result.getError().getRetryable())
                                .as(result.toString())
                                .isTrue();
                        assertThat(result.getError().hasLeader())
                                .as(result.toString())
                                .isFalse();
                    }
                }
            }
        }
    }

    @Test
    void aSlowReaderHoldsLittle() throws Exception {
        try (TestCluster cluster = TestCluster.start(directory, 3, "limits.bytes-in-flight=32MiB")) {
            Map<Integer, Integer> leaders = spread(cluster, "t");
            int remote = leaders.entrySet().stream()
                    .filter(one -> one.getValue() == 2)
                    .findFirst()
                    .orElseThrow()
                    .getKey();
            int batches = 24;
            try (TestCall<ProduceRequest, ProduceResponse> writer = produce(cluster.broker(1))) {
                for (int i = 0; i < batches; i++) {
                    ProduceResult result = writer.send(WireRecords.request("t", remote, bigBatch(i)))
                            .getResults(0);
                    assertThat(result.getBaseOffset()).as(result.toString()).isEqualTo(i);
                }
            }
            List<StalledFetches> slow = List.of(slow(cluster.broker(1)), slow(cluster.broker(1)));
            for (int offset = 0; offset < batches; offset++) {
                FetchRequest request = one(remote, offset);
                slow.forEach(each -> each.ask(request));
            }
            for (int id : List.of(1, 2)) {
                await().during(Duration.ofMillis(500))
                        .atMost(PATIENCE)
                        .untilAsserted(
                                () -> assertThat(figure(cluster.broker(id), "millrace_inflight_bytes{lane=\"read\"}"))
                                        .isLessThan(slow.size() * 16.0 * BIG));
            }
            await().during(Duration.ofMillis(500))
                    .atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(
                                    figure(cluster.broker(1), "millrace_inflight_bytes{lane=\"forward_read\"}"))
                            .isBetween(1.0, slow.size() * 2.2 * BIG));
            assertThat(slow).allSatisfy(one -> assertThat(one.answers).hasValue(0));
            assertThat(figure(cluster.broker(1), "millrace_inflight_bytes{lane=\"read\"}"))
                    .as("the memory for which other brokers wait")
                    .isZero();
            // Others go on meanwhile.
            try (TestCall<FetchRequest, FetchResponse> other = fetch(cluster.broker(1))) {
                assertThat(other.send(one(remote, 3)).getResults(0).getBatches().size())
                        .isGreaterThan(BIG / 2);
            }
            slow.forEach(StalledFetches::goOn);
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(slow)
                            .allSatisfy(one -> assertThat(one.answers).hasValue(batches)));
            await().atMost(PATIENCE)
                    .untilAsserted(() -> assertThat(
                                    figure(cluster.broker(1), "millrace_inflight_bytes{lane=\"forward_read\"}"))
                            .isZero());
            assertThat(figure(cluster.broker(1), "millrace_inflight_bytes{lane=\"forward\"}"))
                    .isZero();
        }
    }

    @Test
    void stalledReadersLeaveMemoryForOtherForwardedReads() {
        try (TestCluster cluster =
                TestCluster.start(directory, 3, "limits.bytes-in-flight=32MiB", "limits.stall-time=1h")) {
            spread(cluster, "t");
            TestBroker broker = cluster.broker(1);
            int batches = 32 * PARTITIONS;
            try (TestCall<ProduceRequest, ProduceResponse> writer = produce(broker)) {
                for (int i = 0; i < batches; i++) {
                    // A batch exceeds a small grant, but one of each leader fits the reserve of medium grants.
                    ByteBuffer batch = batch(i, 60_000);
                    assertThat(writer.send(WireRecords.request("t", i % PARTITIONS, batch))
                                    .getResults(0)
                                    .hasError())
                            .isFalse();
                }
            }
            FetchRequest all = ask("t", new long[PARTITIONS], 1_000).toBuilder()
                    .setMaxBytes(4 * BIG)
                    .build();
            for (int i = 0; i < 12; i++) {
                StalledFetches stalled = slow(broker);
                // The responses exceed the largest window to which gRPC adapts.
                IntStream.range(0, 3).forEach(any -> stalled.ask(all));
            }
            await().until(() -> figure(broker, "millrace_inflight_bytes{lane=\"forward_read\"}") > 6 * BIG);

            SubscribeRequest.Builder request =
                    SubscribeRequest.newBuilder().setTopic("t").setStopAtEnd(true);
            request.getFromBuilder().setStart(true);
            assertThat(FetchServiceGrpc.newBlockingStub(broker.forwardingChannel())
                            .withDeadlineAfter(PATIENCE)
                            .subscribe(request.build()))
                    .toIterable()
                    .flatExtracting(SubscribeResponse::getRecordsList)
                    .hasSize(batches);
            assertThat(figure(broker, "millrace_inflight_disconnects_total")).isZero();
        }
    }

    @Test
    void brokersThatForwardToEachOtherDoNotWaitForEachOthersMemory() throws Exception {
        try (TestCluster cluster = TestCluster.start(directory, 3, "limits.bytes-in-flight=8MiB")) {
            Map<Integer, Integer> partitionOf = new TreeMap<>();
            spread(cluster, "t").forEach((partition, leader) -> partitionOf.put(leader, partition));
            List<TestCall<ProduceRequest, ProduceResponse>> writers = new ArrayList<>();
            ByteBuffer batch = bigBatch(0);
            int batches = 3;
            for (int i = 0; i < 12; i++) {
                int here = 1 + i % 2;
                int partition = partitionOf.getOrDefault(3 - here, -1);
                writers.add(produce(cluster.broker(here)));
                for (int sent = 0; sent < batches; sent++) {
                    writers.get(i).sendOnly(WireRecords.request("t", partition, batch.duplicate()));
                }
            }
            for (TestCall<ProduceRequest, ProduceResponse> writer : writers) {
                for (int answered = 0; answered < batches; answered++) {
                    assertThat(writer.next().getResults(0).hasError()).isFalse();
                }
                writer.close();
            }
        }
    }

    private static FetchRequest one(int partition, long offset) {
        return FetchRequest.newBuilder()
                .setMaxBytes(BIG / 2)
                .addParts(FetchPart.newBuilder()
                        .setTopic("t")
                        .setPartition(partition)
                        .setOffset(offset))
                .build();
    }

    private static ByteBuffer bigBatch(int seed) {
        return batch(seed, BIG - 1000);
    }

    private static ByteBuffer batch(int seed, int valueBytes) {
        byte[] value = new byte[valueBytes];
        new Random(seed).nextBytes(value);
        BatchBuilder builder = new BatchBuilder(BIG);
        builder.append(1, null, value);
        return builder.build(Compression.NONE);
    }

    private static double figure(TestBroker broker, String name) {
        Matcher matcher =
                Pattern.compile("(?m)^" + Pattern.quote(name) + " (\\S+)$").matcher(broker.metrics());
        assertThat(matcher.find()).as(name).isTrue();
        return Double.parseDouble(matcher.group(1));
    }

    private static StalledFetches slow(TestBroker broker) {
        return new StalledFetches(
                FetchServiceGrpc.newStub(broker.forwardingChannel()),
                answer -> answer.getResults(0).getBatches().size() > BIG / 2);
    }
}
