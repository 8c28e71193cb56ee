package io.millrace.it.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.millrace.client.Consumer;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.it.cluster.SmallDisk;
import io.millrace.testing.FullStage;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.ProduceServiceGrpc.ProduceServiceBlockingStub;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A disk that fills up, on a file system of its own: the broker stays, and goes on by itself when there is room. */
@FullStage
@Timeout(300)
class FullDiskIT {
    private static final long DISK_BYTES = 384L << 20;
    private static final long RESERVE_BYTES = 96L << 20;
    private static final int RECORD_BYTES = 512 << 10;
    private static final int KEPT = 20;
    private static final int REFUSALS = 50;
    private static final ByteString VALUE = ByteString.copyFrom(new byte[RECORD_BYTES]);

    @Test
    void appendsAreRefusedReadsAndDeletionsGoOnAndAppendsResumeByThemselves(@TempDir Path directory) {
        try (SmallDisk disk = SmallDisk.on(directory.resolve("data"), DISK_BYTES);
                ForkedBroker broker = ForkedBroker.in(directory)
                        .with(
                                "--set",
                                "storage.segment-bytes=" + (8 << 20),
                                "--set",
                                "storage.disk-reserve=" + RESERVE_BYTES)
                        .start();
                MillraceClient client = Millrace.connect(broker.bootstrap())) {
            ManagedChannel channel = ManagedChannelBuilder.forTarget(broker.bootstrap())
                    .usePlaintext()
                    .build();
            try {
                ProduceServiceBlockingStub appends = ProduceServiceGrpc.newBlockingStub(channel);
                client.admin().createTopic(NewTopic.of("kept", 1));
                client.admin().createTopic(NewTopic.of("logs", 1));
                for (int i = 0; i < KEPT; i++) {
                    assertThat(append(appends, "kept")).isEqualTo(ErrorDetail.getDefaultInstance());
                }
                long written = fill(appends);
                double refused = refusals(appends);
                assertThat(countOf(client, "kept")).isEqualTo(KEPT);

                long deleted = System.nanoTime();
                client.admin().deleteTopic("logs");
                await().atMost(Duration.ofSeconds(90)).until(() -> disk.usableBytes() > RESERVE_BYTES + written / 2);
                awaitAppends(appends);
                double reclaimed = secondsSince(deleted);

                fillUp(disk, appends);
                broker.kill();
                try (ForkedBroker again = broker.restart()) {
                    fillUp(disk, appends.withWaitForReady());
                    assertThat(countOf(client, "kept")).isGreaterThanOrEqualTo(KEPT);
                    disk.free();
                    long freed = System.nanoTime();
                    awaitAppends(appends);
                    System.out.printf(
                            "storage: a disk of %d MB (%s) was full after %d MB: refused within %.1f ms (the slowest of %d); half of a deleted topic's"
                                    + " space was back after %.1f s; appends resumed %.2f s after there was room; the process stayed%n",
                            DISK_BYTES >> 20,
                            disk.kind(),
                            written >> 20,
                            refused,
                            REFUSALS,
                            reclaimed,
                            secondsSince(freed));
                    assertThat(again.process().isAlive()).isTrue();
                }
            } finally {
                channel.shutdownNow();
            }
        }
    }

    /** The error; the default instance: stored. */
    private static ErrorDetail append(ProduceServiceBlockingStub appends, String topic) {
        return appends.withDeadlineAfter(30, TimeUnit.SECONDS)
                .publish(PublishRequest.newBuilder()
                        .setTopic(topic)
                        .addRecords(PublishRecord.newBuilder().setValue(VALUE))
                        .build())
                .getResults(0)
                .getError();
    }

    /** Until there is no room; returns the bytes that found some. */
    private static long fill(ProduceServiceBlockingStub appends) {
        long written = 0;
        ErrorDetail error = append(appends, "logs");
        while (error.getCode() == ErrorCode.ERROR_CODE_UNSPECIFIED) {
            written += RECORD_BYTES;
            assertThat(written).isLessThan(DISK_BYTES);
            error = append(appends, "logs");
        }
        assertThat(error.getCode()).isEqualTo(ErrorCode.STORAGE_FULL);
        assertThat(error.getMessage()).contains("broker ", " bytes free");
        return written;
    }

    /** With what is not the broker's, which may still be deleting files. */
    private static void fillUp(SmallDisk disk, ProduceServiceBlockingStub appends) {
        await().atMost(Duration.ofSeconds(60)).until(() -> {
            disk.fillTo(RESERVE_BYTES / 2);
            return append(appends, "kept").getCode() == ErrorCode.STORAGE_FULL;
        });
    }

    /** Milliseconds until the slowest of them was told. */
    private static double refusals(ProduceServiceBlockingStub appends) {
        long slowest = 0;
        for (int i = 0; i < REFUSALS; i++) {
            long begun = System.nanoTime();
            assertThat(append(appends, "logs").getCode()).isEqualTo(ErrorCode.STORAGE_FULL);
            slowest = Math.max(slowest, System.nanoTime() - begun);
        }
        return slowest / 1e6;
    }

    private static void awaitAppends(ProduceServiceBlockingStub appends) {
        await().atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofMillis(20))
                .until(() -> append(appends, "kept").getCode() == ErrorCode.ERROR_CODE_UNSPECIFIED);
    }

    private static int countOf(MillraceClient client, String topic) {
        int count = 0;
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign(topic);
            consumer.seekToStart(consumer.assignment());
            var ends = consumer.endOffsets(consumer.assignment());
            while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                count += consumer.poll(Duration.ofMillis(100)).size();
            }
        }
        return count;
    }

    private static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }
}
