package io.millrace.it.overload;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.broker.fetch.BufferPool;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.forward.Reading;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.record.BatchReader;
import io.millrace.record.DecodeLimits;
import io.millrace.testing.FullStage;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchResult;
import io.millrace.v1.FetchServiceGrpc;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A response keeps its pooled buffers for as long as the network has any of it, and returns them however its call ends. With
 * assertions, the pool overwrites each buffer that returns.
 */
@FullStage
@Timeout(120)
final class LentRepliesTest {
    private static final int PARTITIONS = 3;

    @TempDir
    Path directory;

    private final List<Stalled> calls = new ArrayList<>();
    private TestBroker broker;
    private BufferPool pool;

    @AfterEach
    void stop() {
        calls.forEach(each -> each.channel.shutdownNow());
        broker.close();
    }

    /** Returns a value; that of the middle partition is too small for the pool. */
    private static byte[] value(int partition) {
        byte[] value = new byte[partition == 1 ? 10 : 500_000];
        new Random(partition).nextBytes(value);
        return value;
    }

    @BeforeEach
    void start() {
        broker = TestBroker.start(directory, "limits.bytes-in-flight=8MiB", "limits.stall-time=300ms");
        pool = broker.broker.core().fetches().resources().buffers();
        broker.createTopic("lent", PARTITIONS);
        try (MillraceClient client = Millrace.connect("127.0.0.1:" + broker.port("grpc"));
                Producer producer = client.newProducer()) {
            IntStream.range(0, PARTITIONS)
                    .forEach(each -> producer.send(
                                    ProducerRecord.of("lent", value(each)).toPartition(each))
                            .join());
        }
    }

    @Test
    void buffersReturnAfterDeliveryCancellationDisconnectionRefusalResetAndShutdown() {
        assertReturnedBy(Stalled::assertIntact);
        assertReturnedBy(stalled -> stalled.call.cancel("by the test", null));
        assertReturnedBy(stalled -> stalled.channel.shutdownNow());
        assertReturnedBy(stalled -> {
            stalled.call.sendMessage(FetchRequest.newBuilder()
                    .addParts(FetchPart.newBuilder().setTopicId(ByteString.copyFromUtf8("?")))
                    .build());
            stalled.assertIntact();
            assertThat(stalled.closed.join().getCode()).isEqualTo(Status.Code.INVALID_ARGUMENT);
        });
        assertReturnedBy(stalled -> {
            List<Stalled> others = Stream.generate(Stalled::new).limit(12).toList();
            others.forEach(each -> each.headers.join()); // They fit only after resets.
            others.forEach(each -> each.call.request(1));
            await().untilAsserted(() -> assertThat(others)
                    .anyMatch(each -> each.closed.getNow(Status.OK).getCode() == Status.Code.CANCELLED));
            stalled.call.request(1);
        });
        assertReturnedBy(stalled -> broker.close());
    }

    private void assertReturnedBy(java.util.function.Consumer<Stalled> end) {
        Stalled stalled = new Stalled();
        stalled.headers.join();
        await("a copy would have returned the buffers")
                .during(Duration.ofMillis(200))
                .until(() -> pool.usedBytes() >= 1_000_000);
        end.accept(stalled);
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(pool.usedBytes()).isZero());
    }

    /** A fetch whose response exceeds its window, and is not read. */
    private final class Stalled extends ClientCall.Listener<FetchResponse> {
        private final ManagedChannel channel = NettyChannelBuilder.forAddress("127.0.0.1", broker.port("grpc"))
                .usePlaintext()
                .flowControlWindow(64 << 10)
                .build();
        private final ClientCall<FetchRequest, FetchResponse> call =
                channel.newCall(FetchServiceGrpc.getFetchMethod(), CallOptions.DEFAULT);
        private final CompletableFuture<Metadata> headers = limited();
        private final CompletableFuture<FetchResponse> response = limited();
        private final CompletableFuture<Status> closed = limited();

        Stalled() {
            calls.add(this);
            FetchRequest.Builder request =
                    FetchRequest.newBuilder().setRequestId(7).setMaxBytes(1 << 20);
            IntStream.range(0, PARTITIONS)
                    .forEach(each -> request.addPartsBuilder().setTopic("lent").setPartition(each));
            call.start(this, new Metadata());
            call.sendMessage(request.build());
        }

        private static <T> CompletableFuture<T> limited() {
            return new CompletableFuture<T>().orTimeout(1, TimeUnit.MINUTES);
        }

        void assertIntact() {
            call.request(2);
            FetchResponse whole = response.join();
            assertThat(whole.getRequestId()).isEqualTo(7);
            assertThat(headers.join().get(Reading.RESPONSE_BYTES)).isEqualTo(String.valueOf(whole.getSerializedSize()));
            assertThat(whole.getResultsList()).hasSize(PARTITIONS);
            for (FetchResult result : whole.getResultsList()) {
                assertThat(BatchReader.readAll(
                                        ByteBuffer.wrap(result.getBatches().toByteArray()), 0, DecodeLimits.DEFAULT)
                                .get(0)
                                .value())
                        .isEqualTo(value(result.getPart()));
            }
        }

        @Override
        public void onHeaders(Metadata received) {
            headers.complete(received);
        }

        @Override
        public void onMessage(FetchResponse message) {
            response.complete(message);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            closed.complete(status);
        }
    }
}
