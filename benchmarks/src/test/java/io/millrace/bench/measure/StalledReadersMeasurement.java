package io.millrace.bench.measure;

import static io.millrace.bench.measure.Figures.print;
import static io.millrace.bench.measure.Figures.scaled;
import static io.millrace.bench.measure.Figures.secondsSince;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.millrace.client.Consumer;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.Replay;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.cluster.ProcessCost;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Measures the memory of three brokers during long replays, and beside native consumers that do not read their responses.
 * All of these use the first broker, which forwards two thirds of their reads.
 */
@Timeout(1_800)
final class StalledReadersMeasurement {
    private static final String TOPIC = "history";
    private static final int PARTITIONS = 6;
    private static final int RECORDS = scaled(500_000);
    private static final int STALLED = 200;
    private static final int FETCH_BYTES = 4 << 20;

    /** A small window keeps the unread responses in the broker. */
    private static final int STALLED_WINDOW_BYTES = 64 << 10;

    private static final SubscribeRequest SUBSCRIPTION = SubscribeRequest.newBuilder()
            .setTopic(TOPIC)
            .setFrom(StartPoint.newBuilder().setStart(true))
            .setStopAtEnd(true)
            .build();

    private final List<ManagedChannel> channels = Collections.synchronizedList(new ArrayList<>());

    @Test
    void memoryAndOtherReaders(@TempDir Path directory) {
        try (ForkedCluster cluster = ForkedCluster.in(directory)
                        .environment(Map.of("MILLRACE_HEAP", "1g"))
                        .onLoopback()
                        .start();
                MillraceClient client = Millrace.connect(cluster.bootstrap())) {
            cluster.awaitLeadersInPlace();
            ReplayMeasurement.write(client, TOPIC, PARTITIONS, RECORDS);
            for (int round = 1; round <= 10; round++) {
                String rates = replayBothWays(client, cluster);
                if (round == 1 || round == 10) {
                    printMemory(cluster, "after " + round + " GB", rates);
                }
            }

            for (int i = 0; i < STALLED / 2; i++) {
                stall(cluster, FetchServiceGrpc.getFetchMethod(), List.of(fetch(), fetch()));
                stall(cluster, FetchServiceGrpc.getSubscribeMethod(), List.of(SUBSCRIPTION));
            }
            await().during(Duration.ofSeconds(5)).until(() -> readBytes(cluster) > FETCH_BYTES);
            printMemory(cluster, "with " + STALLED + " stalled consumers", "");
            String rates = replayBothWays(client, cluster);
            printMemory(cluster, "after a replay beside them", rates);
        } finally {
            channels.forEach(ManagedChannel::shutdownNow);
        }
    }

    private String replayBothWays(MillraceClient client, ForkedCluster cluster) {
        CompletableFuture<Double> direct = CompletableFuture.supplyAsync(() -> seconds(() -> replay(client)));
        double forwarded = seconds(() -> subscribe(cluster));
        return String.format(Locale.ROOT, "; a replay took %.1f s, a forwarded one %.1f s", direct.join(), forwarded);
    }

    private static double seconds(LongSupplier replay) {
        long start = System.nanoTime();
        assertThat(replay.getAsLong()).isEqualTo(RECORDS);
        return secondsSince(start);
    }

    private static long replay(MillraceClient client) {
        try (Consumer consumer = client.newConsumer()) {
            consumer.replay(Replay.of(TOPIC));
            long records = 0;
            while (!consumer.progress().isCaughtUp()) {
                records += consumer.poll(Duration.ofSeconds(1)).size();
            }
            return records;
        }
    }

    private long subscribe(ForkedCluster cluster) {
        AtomicLong records = new AtomicLong();
        FetchServiceGrpc.newBlockingStub(connect(cluster, FETCH_BYTES))
                .withDeadlineAfter(10, TimeUnit.MINUTES)
                .subscribe(SUBSCRIPTION)
                .forEachRemaining(response -> records.addAndGet(response.getRecordsCount()));
        return records.get();
    }

    private static FetchRequest fetch() {
        FetchRequest.Builder request = FetchRequest.newBuilder().setMaxBytes(FETCH_BYTES);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            request.addParts(FetchPart.newBuilder().setTopic(TOPIC).setPartition(partition));
        }
        return request.build();
    }

    /** Sends the requests on a new connection, and never requests a response. */
    private <Q, A> void stall(ForkedCluster cluster, MethodDescriptor<Q, A> method, List<Q> requests) {
        ClientCall<Q, A> call = connect(cluster, STALLED_WINDOW_BYTES).newCall(method, CallOptions.DEFAULT);
        call.start(new ClientCall.Listener<>() {}, new Metadata());
        requests.forEach(call::sendMessage);
        if (method.getType().clientSendsOneMessage()) {
            call.halfClose();
        }
    }

    private ManagedChannel connect(ForkedCluster cluster, int windowBytes) {
        Metadata forward = new Metadata();
        forward.put(Metadata.Key.of("millrace-forward", Metadata.ASCII_STRING_MARSHALLER), "true");
        ManagedChannel channel = NettyChannelBuilder.forTarget(cluster.bootstrap(1))
                .usePlaintext()
                .flowControlWindow(windowBytes)
                .intercept(MetadataUtils.newAttachHeadersInterceptor(forward))
                .build();
        channels.add(channel);
        return channel;
    }

    private static double readBytes(ForkedCluster cluster) {
        return cluster.metrics(1).sum("millrace_inflight_bytes");
    }

    private static void printMemory(ForkedCluster cluster, String when, String rates) {
        List<Long> heap = cluster.ids().stream()
                .map(id -> ProcessCost.liveHeapBytes(cluster.pid(id)) >> 20)
                .toList();
        List<Long> direct = cluster.ids().stream()
                .map(id -> (long) cluster.metrics(id).sum("jvm_buffer_memory_used_bytes") >> 20)
                .toList();
        print("%s: live heap %s MiB, direct memory %s MiB%s", when, heap, direct, rates);
    }
}
