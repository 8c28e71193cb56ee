package io.millrace.it.failover;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.millrace.broker.fixture.Failures;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.QueueSettings;
import io.millrace.error.ErrorCode;
import io.millrace.it.cluster.CliTool;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.testing.FullStage;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.AmqpQueueInfo;
import io.millrace.v1.ClaimRequest;
import io.millrace.v1.ClaimResult;
import io.millrace.v1.ConnectionServiceGrpc;
import io.millrace.v1.DescribeClusterRequest;
import io.millrace.v1.DescribeQueueRequest;
import io.millrace.v1.ExchangeServiceGrpc;
import io.millrace.v1.GroupServiceGrpc;
import io.millrace.v1.GroupSummary;
import io.millrace.v1.InitTransactionsRequest;
import io.millrace.v1.ListAmqpQueuesRequest;
import io.millrace.v1.ListConnectionsRequest;
import io.millrace.v1.ListConsumersRequest;
import io.millrace.v1.ListGroupsRequest;
import io.millrace.v1.ListTransactionsRequest;
import io.millrace.v1.PositionServiceGrpc;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResponse;
import io.millrace.v1.PublishResult;
import io.millrace.v1.QueuePartition;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.TransactionServiceGrpc;
import io.millrace.v1.TransactionSummary;
import io.millrace.v1.WriteTransactionRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * One of four brokers is frozen with SIGSTOP. All requests go to broker 4, which has no replicas, and so calls other brokers
 * for each of them. During the freeze, a list that misses its deadline fails the test.
 */
@FullStage
@Timeout(600)
class FrozenBrokerIT {
    private static final int ENTRY = 4;
    private static final int PARTITIONS = 3;
    private static final String TOPIC = "events";
    private static final String QUEUE = "jobs";
    private static final Duration PATIENCE = Duration.ofMinutes(1);
    private static final Duration DEADLINE = Duration.ofSeconds(20);

    /** The names of the groups, and the transactional IDs. */
    private static final List<String> NAMES = List.of("a", "b", "c", "d", "e", "f");

    /** Twice the number of a broker's threads for blocking calls. */
    private static final int FLOOD = 32;

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private ForkedCluster cluster;

    /** Carries the requests that wait for the frozen broker. */
    private ManagedChannel busy;

    private ManagedChannel probe;

    @BeforeEach
    void start(@TempDir Path directory) {
        cluster = ForkedCluster.in(directory)
                .capacity(ENTRY)
                .onLoopback()
                .settings("storage.shards=1", "cluster.balance-delay=1d")
                .start();
        busy = connect();
        probe = connect();
    }

    @AfterEach
    void stop() {
        threads.shutdownNow();
        busy.shutdownNow();
        probe.shutdownNow();
        cluster.close();
    }

    @Test
    void requestsThatDoNotNeedTheFrozenBrokerSucceedAndListsAreMarked(@TempDir Path home) throws Exception {
        cluster.awaitHealthy();
        cluster.join();
        cluster.awaitHealthy();
        fill();
        // Listing the queues needs current metadata, so the leader of the metadata keeps running.
        cluster.awaitLeadersInPlace();
        int metadataLeader = cluster.awaitDescription().shards().get(0).leader();
        List<Integer> leaders = IntStream.range(0, PARTITIONS)
                .mapToObj(number -> cluster.awaitLeader(TOPIC, number))
                .toList();
        int frozen =
                leaders.stream().filter(id -> id != metadataLeader).findFirst().orElseThrow();
        int healthyPartition = IntStream.range(0, PARTITIONS)
                .filter(number -> leaders.get(number) != frozen)
                .findFirst()
                .orElseThrow();
        awaitAll(startLists("before the freeze", List.of()));
        publishUntil("before the freeze", healthyPartition, () -> true);

        cluster.pause(frozen);
        List<Future<?>> waiting = startLists("as the freeze begins", List.of(frozen));
        for (int i = 0; i < FLOOD; i++) {
            waiting.add(threads.submit(() -> inTime(() -> publish(busy, TOPIC, leaders.indexOf(frozen)))));
            waiting.add(threads.submit(() -> inTime(this::groups)));
        }
        publishUntil(
                "as the freeze begins", healthyPartition, () -> waiting.stream().allMatch(Future::isDone));
        awaitAll(waiting);

        eventually(() -> store(TOPIC, leaders.indexOf(frozen)));
        eventually(() -> assertThat(groups()).isEmpty());
        awaitAll(startLists("after the election", List.of(frozen)));
        publishUntil("after the election", healthyPartition, () -> true);

        listsAreMarkedIfNoElectionEndsTheWait();

        CliTool cli = CliTool.in(home, cluster.bootstrap(ENTRY));
        for (String subject : List.of("group", "transaction")) {
            CliTool.Run run = cli.run(subject, "list", "--forward");
            assertThat(run.exitCode()).isOne();
            assertThat(run.err()).as("an empty partial list").startsWith("Failed to list the " + subject);
        }
    }

    /** The first list waits until the silence is detected. Later ones must not wait for a new connection. */
    private void listsAreMarkedIfNoElectionEndsTheWait() {
        IntStream.range(1, ENTRY).forEach(cluster::pause);
        for (int round = 0; round < 2; round++) {
            assertThat(groups()).isNotEmpty();
            assertThat(transactions()).isNotEmpty();
            assertThat(queueDescription()).hasSize(PARTITIONS);
        }
    }

    private ManagedChannel connect() {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("millrace-forward", Metadata.ASCII_STRING_MARSHALLER), "true");
        return NettyChannelBuilder.forTarget(cluster.bootstrap(ENTRY))
                .usePlaintext()
                .disableRetry()
                .intercept(MetadataUtils.newAttachHeadersInterceptor(headers))
                .build();
    }

    private static <Q, A> A call(ManagedChannel channel, MethodDescriptor<Q, A> method, Q request) {
        return ClientCalls.blockingUnaryCall(
                channel,
                method,
                CallOptions.DEFAULT.withDeadlineAfter(DEADLINE.toSeconds(), TimeUnit.SECONDS),
                request);
    }

    /** Repeats a step, because a busy machine can cause an election in any shard. */
    private static void eventually(ThrowingRunnable step) {
        repeatedly()
                .ignoreExceptionsMatching(Failures.retriableOr(ErrorCode.TRANSACTION_ABORTED))
                .untilAsserted(step);
    }

    /** As {@link #eventually}, but a missed deadline fails the test. */
    private static void inTime(ThrowingRunnable request) {
        repeatedly()
                .ignoreExceptionsMatching(e -> Status.fromThrowable(e).getCode() != Status.Code.DEADLINE_EXCEEDED)
                .untilAsserted(request);
    }

    private static ConditionFactory repeatedly() {
        return Awaitility.await()
                .atMost(PATIENCE)
                .pollDelay(Duration.ZERO)
                .pollInSameThread()
                .dontCatchUncaughtExceptions();
    }

    private static void awaitAll(List<Future<?>> requests) throws Exception {
        for (Future<?> request : requests) {
            request.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        }
    }

    /** Creates a queue with a message in each partition, groups, and open transactions. */
    private void fill() {
        cluster.createTopic(NewTopic.of(TOPIC, PARTITIONS));
        cluster.createTopic(NewTopic.of(QUEUE, PARTITIONS));
        try (MillraceClient client = Millrace.connect(
                ClientConfig.builder().bootstrap(cluster.bootstrap()).build())) {
            eventually(() -> client.queues().createIfAbsent(QUEUE, QUEUE, true, QueueSettings.DEFAULT));
        }
        IntStream.range(0, PARTITIONS).forEach(number -> eventually(() -> store(QUEUE, number)));
        for (String name : NAMES) {
            eventually(() -> createGroup(name));
            eventually(() -> beginTransaction(name));
        }
    }

    private void createGroup(String name) {
        ClaimRequest.Builder claim = ClaimRequest.newBuilder().setGroup(name).setMemberId(IdBytes.of(new UUID(1, 1)));
        claim.addPartsBuilder().setTopic(TOPIC);
        assertThat(call(busy, PositionServiceGrpc.getClaimMethod(), claim.build())
                        .getResultsList())
                .noneMatch(ClaimResult::hasError);
    }

    private void beginTransaction(String id) {
        InitTransactionsRequest init = InitTransactionsRequest.newBuilder()
                .setTransactionalId(id)
                .setTimeoutMillis(600_000)
                .build();
        WriteTransactionRequest.Builder write = WriteTransactionRequest.newBuilder()
                .setTransactionalId(id)
                .setProducer(call(busy, TransactionServiceGrpc.getInitTransactionsMethod(), init)
                        .getProducer());
        write.addRecordsBuilder().setTopic(TOPIC).addRecords(record(0));
        var _ = call(busy, TransactionServiceGrpc.getWriteTransactionMethod(), write.build());
    }

    private static PublishRecord record(int partition) {
        return PublishRecord.newBuilder()
                .setPartition(partition)
                .setValue(ByteString.copyFromUtf8("x"))
                .build();
    }

    private static PublishResponse publish(ManagedChannel channel, String topic, int partition) {
        return call(
                channel,
                ProduceServiceGrpc.getPublishMethod(),
                PublishRequest.newBuilder()
                        .setTopic(topic)
                        .addRecords(record(partition))
                        .build());
    }

    private void store(String topic, int partition) {
        assertThat(publish(probe, topic, partition).getResultsList()).noneMatch(PublishResult::hasError);
    }

    /** Stores at least 50 records, one after the other, and prints their latencies. */
    private void publishUntil(String phase, int partition, BooleanSupplier isDone) {
        List<Long> millis = new ArrayList<>();
        while (millis.size() < 50 || !isDone.getAsBoolean()) {
            Stopwatch watch = Stopwatch.createStarted();
            eventually(() -> store(TOPIC, partition));
            millis.add(watch.elapsed().toMillis());
        }
        Collections.sort(millis);
        System.out.printf(
                Locale.ROOT,
                "%s: %d publishes to a healthy leader, median %d ms, maximum %d ms%n",
                phase,
                millis.size(),
                millis.get(millis.size() / 2),
                Collections.max(millis));
    }

    /** Starts all lists at once. Each checks that it is complete or marked, and returns its marks. */
    private List<Future<?>> startLists(String phase, List<Integer> frozen) {
        Map<String, Supplier<List<?>>> lists = Map.of(
                "groups",
                this::groups,
                "transactions",
                this::transactions,
                "consumers",
                this::consumers,
                "queue description",
                this::queueDescription,
                "queue statistics",
                this::queueStatistics,
                "connections",
                () -> connections(frozen),
                "cluster health",
                () -> health(frozen));
        List<Future<?>> started = new ArrayList<>();
        lists.forEach((name, list) -> started.add(threads.submit(() -> inTime(() -> {
            Stopwatch watch = Stopwatch.createStarted();
            List<?> marks = list.get();
            System.out.println(phase + ": " + name + " in " + watch + ", marks " + marks);
            if (frozen.isEmpty()) {
                assertThat(marks).as(name).isEmpty();
            }
        }))));
        return started;
    }

    private List<String> groups() {
        var list = call(busy, GroupServiceGrpc.getListGroupsMethod(), ListGroupsRequest.getDefaultInstance());
        if (list.getProblemsCount() == 0) {
            assertThat(list.getGroupsList()).extracting(GroupSummary::getName).containsAll(NAMES);
        }
        return list.getProblemsList();
    }

    private List<String> transactions() {
        var list = call(
                busy, TransactionServiceGrpc.getListTransactionsMethod(), ListTransactionsRequest.getDefaultInstance());
        if (list.getProblemsCount() == 0) {
            assertThat(list.getTransactionsList())
                    .extracting(TransactionSummary::getTransactionalId)
                    .isEqualTo(NAMES);
        }
        return list.getProblemsList();
    }

    private List<String> consumers() {
        return call(
                        busy,
                        QueueServiceGrpc.getListConsumersMethod(),
                        ListConsumersRequest.newBuilder().setQueue(QUEUE).build())
                .getProblemsList();
    }

    private List<Integer> queueDescription() {
        List<QueuePartition> partitions = call(
                        busy,
                        QueueServiceGrpc.getDescribeQueueMethod(),
                        DescribeQueueRequest.newBuilder().setQueue(QUEUE).build())
                .getPartitionsList();
        assertThat(partitions).hasSize(PARTITIONS).allMatch(one -> one.hasError() || one.getPending() > 0);
        return partitions.stream()
                .filter(QueuePartition::hasError)
                .map(QueuePartition::getPartition)
                .toList();
    }

    private List<String> queueStatistics() {
        AmqpQueueInfo queue = call(
                        busy, ExchangeServiceGrpc.getListAmqpQueuesMethod(), ListAmqpQueuesRequest.getDefaultInstance())
                .getQueues(0);
        if (!queue.hasStatistics()) {
            return List.of("no statistics");
        }
        assertThat(queue.getStatistics().getReady()).isGreaterThanOrEqualTo(PARTITIONS);
        return List.of();
    }

    private List<Integer> connections(List<Integer> frozen) {
        var list = call(
                busy, ConnectionServiceGrpc.getListConnectionsMethod(), ListConnectionsRequest.getDefaultInstance());
        assertThat(list.getConnectionsList()).isNotEmpty();
        frozen.forEach(id -> assertThat(list.getMissingBrokersList()).contains(id));
        return list.getMissingBrokersList();
    }

    private List<String> health(List<Integer> frozen) {
        List<String> problems = call(
                        busy,
                        AdminServiceGrpc.getDescribeClusterMethod(),
                        DescribeClusterRequest.newBuilder().setWithHealth(true).build())
                .getProblemsList();
        frozen.forEach(id -> assertThat(problems).contains("Broker " + id + " is not responding."));
        return problems;
    }
}
