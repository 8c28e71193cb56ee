package io.millrace.bench.compare;

import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.MetadataUtils;
import io.millrace.client.Consumer;
import io.millrace.client.MillraceClient;
import io.millrace.client.Replay;
import io.millrace.client.Subscription;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.ReadRequest;
import io.millrace.v1.SubscribeRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;

/** Reads a {@link History} with one of Millrace's other APIs, and fails unless it has the expected number of records. Used once. */
final class NativeReplay {
    private static final Duration POLL = Duration.ofMillis(100);

    private final MillraceClient client;
    private final String topic;
    private final List<Integer> partitions;
    private final long expectedRecords;
    private final LongSupplier nanos;
    private long records;
    private long bytes;
    private long checksum;

    NativeReplay(
            MillraceClient client, String topic, List<Integer> partitions, long expectedRecords, LongSupplier nanos) {
        this.client = client;
        this.topic = topic;
        this.partitions = partitions;
        this.expectedRecords = expectedRecords;
        this.nanos = nanos;
    }

    /** Reads every byte of each value, in its view or its copy. */
    Map<String, Double> sum(boolean usesViews) {
        try (Consumer consumer = client.newConsumer()) {
            consumer.replay(Replay.of(topic).partitions(partitions));
            long start = nanos.getAsLong();
            while (!consumer.progress().isCaughtUp()) {
                if (usesViews) {
                    consumer.pollViews(POLL, view -> sum(Objects.requireNonNull(view.value())));
                } else {
                    consumer.poll(POLL).forEach(record -> sum(ByteBuffer.wrap(record.value())));
                }
            }
            return figuresSince(start);
        }
    }

    private void sum(ByteBuffer value) {
        long sum = 0;
        for (int at = 0; at <= value.limit() - Long.BYTES; at += Long.BYTES) {
            sum += value.getLong(at);
        }
        checksum += sum;
        count(value.limit());
    }

    /** A new group with one worker reads the whole topic. The time runs from its first record. */
    Map<String, Double> handle() {
        CompletableFuture<Map<String, Double>> done = new CompletableFuture<>();
        AtomicLong start = new AtomicLong();
        try (Subscription _ = client.subscribe(topic)
                .group("bench-" + nanos.getAsLong())
                .handle(record -> {
                    if (records == 0) {
                        start.set(nanos.getAsLong());
                    }
                    count(Objects.requireNonNull(record.value()).length);
                    if (records == expectedRecords) {
                        done.complete(figuresSince(start.get()));
                    }
                })) {
            return done.orTimeout(5, TimeUnit.MINUTES).join();
        }
    }

    /** Reads with generated stubs, at the broker whose id is {@code distance} after that of the first partition's leader. */
    Map<String, Double> read(String[] brokers, int distance) {
        int leader = client.admin()
                .describeTopic(topic)
                .partitions()
                .get(partitions.get(0))
                .leader();
        ManagedChannel channel = NettyChannelBuilder.forTarget(
                        brokers[Math.floorMod(leader - 1 + distance, brokers.length)])
                .usePlaintext()
                .build();
        Metadata forward = new Metadata();
        forward.put(Metadata.Key.of("millrace-forward", Metadata.ASCII_STRING_MARSHALLER), "true");
        SubscribeRequest.Builder request = SubscribeRequest.newBuilder()
                .setTopic(topic)
                .addAllPartitions(partitions)
                .setStopAtEnd(true);
        request.getFromBuilder().setStart(true);
        try {
            long start = nanos.getAsLong();
            FetchServiceGrpc.newBlockingStub(channel)
                    .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(forward))
                    .read(ReadRequest.newBuilder().setBase(request).build())
                    .forEachRemaining(response -> response.getRecordsList()
                            .forEach(record -> count(record.getValue().size())));
            return figuresSince(start);
        } finally {
            channel.shutdownNow();
        }
    }

    private void count(int valueBytes) {
        records++;
        bytes += valueBytes;
    }

    private Map<String, Double> figuresSince(long startNanos) {
        if (records != expectedRecords) {
            throw new IllegalStateException("The replay returned " + records + " of " + expectedRecords + " records");
        }
        return Map.of(
                "seconds",
                (nanos.getAsLong() - startNanos) / 1e9,
                "records",
                (double) records,
                "mb",
                bytes / 1e6,
                "checksum",
                (double) checksum);
    }
}
