package io.millrace.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Streams;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.Vitals;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.FullStage;
import io.millrace.testing.TestSize;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.ReadRequest;
import io.millrace.v1.SubscribeResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Full-speed produce beside consumers that ask for everything and take nothing, on a broker with a heap of 256 MiB: it stays up, refuses nothing that it
 * acknowledged, and its memory is flat.
 *
 * <p>The heap is resident from the start: otherwise garbage that awaits a full collection would count as growth. The
 * records are several times the size of the heap, so a broker that kept them would run out of memory.
 */
@FullStage
class BoundedMemoryIT {
    private static final Duration LOAD = Duration.ofSeconds(10);
    private static final int STALLED_CONSUMERS = 4;
    private static final int STALLED_STREAMS = 200;
    private static final int REQUESTS_EACH = 200;

    @Test
    void memoryIsFlatBesideStalledConsumers(@TempDir Path directory) throws Exception {
        List<ManagedChannel> channels = new ArrayList<>();
        try (ForkedBroker broker = ForkedBroker.in(directory)
                .heap("256m")
                .environment(Map.of("MILLRACE_JAVA_OPTS", "-XX:+AlwaysPreTouch"))
                .start()) {
            try (MillraceClient client = Millrace.connect(broker.bootstrap())) {
                client.admin().createTopic(NewTopic.of("flood", 6));
                for (int i = 0; i < STALLED_CONSUMERS; i++) {
                    channels.add(stalledConsumer(broker.bootstrap()));
                }
                AtomicLong acknowledged = new AtomicLong();
                AtomicLong failed = new AtomicLong();
                List<Long> residentKib = new ArrayList<>();
                try (Producer producer = client.newProducer()) {
                    byte[] value = new byte[1024];
                    long start = System.nanoTime();
                    long nextSample = start;
                    while (System.nanoTime() - start < LOAD.toNanos()) {
                        producer.send(ProducerRecord.of("flood", value), (metadata, error) -> {
                            if (error == null) {
                                acknowledged.incrementAndGet();
                            } else {
                                failed.incrementAndGet();
                            }
                        });
                        if (System.nanoTime() > nextSample) {
                            residentKib.add(residentKib(broker.process()));
                            nextSample += TimeUnit.MILLISECONDS.toNanos(250);
                        }
                    }
                    producer.flush();
                }
                long earlyMax = max(residentKib.subList(residentKib.size() / 3, 2 * residentKib.size() / 3));
                long lateMax = max(residentKib.subList(2 * residentKib.size() / 3, residentKib.size()));
                System.out.printf(
                        "bounded memory: %d records of 1 KiB acknowledged in %d s, %d failed; resident MiB: middle third at most %d, last third at most %d (heap 256)%n",
                        acknowledged.get(), LOAD.toSeconds(), failed.get(), earlyMax / 1024, lateMax / 1024);
                assertThat(broker.process().isAlive()).isTrue();
                assertThat(Files.readString(broker.log())).doesNotContain("OutOfMemoryError");
                assertThat(acknowledged.get()).isPositive();
                assertThat(failed.get()).isZero();
                assertThat(lateMax).as("resident memory does not grow").isLessThan(earlyMax + earlyMax / 8);
                assertThat(client.admin().listTopics()).as("it still answers").hasSize(1);
            }
        } finally {
            channels.forEach(ManagedChannel::shutdownNow);
        }
    }

    /** The resident memory includes the direct buffers. The large size replays 1 GB, and then 9 GB more. */
    @Test
    @AlsoNightly
    void memoryIsFlatWhileReplaysRunBesideStalledStreams(@TempDir Path directory) throws Exception {
        int records = 32_000;
        int replays = TestSize.of(2, 32);
        try (ForkedBroker broker = ForkedBroker.in(directory)
                        .heap("256m")
                        .environment(Map.of("MILLRACE_JAVA_OPTS", "-XX:+AlwaysPreTouch"))
                        .start();
                MillraceClient client = Millrace.connect(broker.bootstrap())) {
            client.admin().createTopic(NewTopic.of("replayed", 6));
            try (Producer producer = client.newProducer()) {
                for (int i = 0; i < records; i++) {
                    var unused = producer.send(ProducerRecord.of("replayed", new byte[1_000]));
                }
            }
            ReadRequest.Builder request = ReadRequest.newBuilder();
            request.getBaseBuilder().setTopic("replayed").setStopAtEnd(true);
            ManagedChannel fast = ManagedChannelBuilder.forTarget(broker.bootstrap())
                    .usePlaintext()
                    .build();
            ManagedChannel narrow = NettyChannelBuilder.forTarget(broker.bootstrap())
                    .flowControlWindow(64 << 10)
                    .usePlaintext()
                    .build();
            try {
                replay(fast, request.build(), replays, records);
                Vitals alone = Vitals.of(broker.process().pid());
                for (int i = 0; i < STALLED_STREAMS; i++) {
                    FetchServiceGrpc.newBlockingV2Stub(narrow)
                            .read(request.build())
                            .read();
                }
                replay(fast, request.build(), replays, records);
                Vitals early = Vitals.of(broker.process().pid());
                replay(fast, request.build(), 8 * replays, records);
                Vitals late = Vitals.of(broker.process().pid());

                System.out.printf("alone: %s; beside stalled streams: %s; at the end: %s%n", alone, early, late);
                assertThat(Files.readString(broker.log())).doesNotContain("OutOfMemoryError");
                assertThat(late.heapBytes()).isLessThan(alone.heapBytes() + (24 << 20));
                assertThat(late.residentBytes())
                        .isLessThan(early.residentBytes() + early.residentBytes() / 8)
                        .isLessThan(alone.residentBytes() + alone.residentBytes() / 4);
            } finally {
                fast.shutdownNow();
                narrow.shutdownNow();
            }
        }
    }

    private static void replay(ManagedChannel channel, ReadRequest request, int times, int records) {
        for (int i = 0; i < times; i++) {
            var responses = FetchServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(Duration.ofSeconds(25))
                    .read(request);
            assertThat(Streams.stream(responses)
                            .mapToInt(SubscribeResponse::getRecordsCount)
                            .sum())
                    .isEqualTo(records);
        }
    }

    /** Asks for all there is, again and again, and never reads an answer. */
    private static ManagedChannel stalledConsumer(String bootstrap) {
        ManagedChannel channel =
                ManagedChannelBuilder.forTarget(bootstrap).usePlaintext().build();
        FetchServiceGrpc.newStub(channel).fetch(new ClientResponseObserver<FetchRequest, FetchResponse>() {
            @Override
            public void beforeStart(ClientCallStreamObserver<FetchRequest> requests) {
                requests.disableAutoRequestWithInitial(0);
                requests.setOnReadyHandler(() -> {
                    for (int i = 0; i < REQUESTS_EACH; i++) {
                        FetchRequest.Builder request = FetchRequest.newBuilder()
                                .setRequestId(i)
                                .setMaxWaitMillis(30_000)
                                .setMinBytes(1 << 20)
                                .setMaxBytes(4 << 20);
                        for (int partition = 0; partition < 6; partition++) {
                            request.addParts(FetchPart.newBuilder()
                                    .setTopic("flood")
                                    .setPartition(partition)
                                    .setMaxBytes(1 << 20));
                        }
                        requests.onNext(request.build());
                    }
                });
            }

            @Override
            public void onNext(FetchResponse response) {
                throw new AssertionError("nothing was asked for");
            }

            @Override
            public void onError(Throwable error) {
                // Ends with the broker.
            }

            @Override
            public void onCompleted() {
                // Ends with the broker.
            }
        });
        return channel;
    }

    private static long residentKib(Process process) throws Exception {
        for (String line : Files.readAllLines(Path.of("/proc/" + process.pid() + "/status"))) {
            if (line.startsWith("VmRSS:")) {
                return Long.parseLong(line.replaceAll("\\D", ""));
            }
        }
        throw new IllegalStateException("no VmRSS of " + process.pid());
    }

    private static long max(List<Long> values) {
        return values.stream().mapToLong(Long::longValue).max().orElseThrow();
    }
}
