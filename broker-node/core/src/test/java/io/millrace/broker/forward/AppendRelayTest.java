package io.millrace.broker.forward;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Context;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.cluster.Address;
import io.millrace.broker.cluster.SilentBrokers;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.routing.Routes;
import io.millrace.broker.tls.BrokerTls;
import io.millrace.testing.FreePorts;
import io.millrace.v1.Effect;
import io.millrace.v1.Endpoint;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.ProducePart;
import io.millrace.v1.ProduceRequest;
import io.millrace.v1.ProduceResponse;
import io.millrace.v1.ProduceResult;
import io.millrace.v1.ProduceServiceGrpc;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What is told of appends that were passed on to a leader that does this or that. */
final class AppendRelayTest {
    private static final ProducePart PART =
            ProducePart.newBuilder().setTopic("t").build();

    private final int port = FreePorts.take(1).get(0);
    private final FakeLeader leader = new FakeLeader();
    private final AtomicInteger readied = new AtomicInteger();
    private final Forwarding forwarding = new Forwarding(
            Router.standalone(() -> ClusterImage.EMPTY, System::nanoTime),
            new Partitions(() -> ClusterImage.EMPTY, shard -> null, Routes.alone(1, shard -> null)),
            new ChannelPool(
                    broker -> broker == 2 ? new Address("127.0.0.1", port) : null,
                    BrokerTls.NONE.peers(),
                    256,
                    channel -> channel.directExecutor().disableRetry()),
            new SilentBrokers(Runnable::run),
            Context.ROOT,
            Runnable::run);
    private final ForwardedTraffic traffic = forwarding.traffic();
    private final AppendRelay relay = forwarding.appends(readied::incrementAndGet);
    private @Nullable Server server;

    /** Answers when told to. */
    private static final class FakeLeader extends ProduceServiceGrpc.ProduceServiceImplBase {
        private final BlockingQueue<ProduceRequest> requests = new LinkedBlockingQueue<>();
        private final CompletableFuture<StreamObserver<ProduceResponse>> responses = new CompletableFuture<>();
        private final CompletableFuture<@Nullable Throwable> end = new CompletableFuture<>();

        @Override
        public StreamObserver<ProduceRequest> produce(StreamObserver<ProduceResponse> observer) {
            responses.complete(observer);
            return new StreamObserver<>() {
                @Override
                public void onNext(ProduceRequest request) {
                    requests.add(request);
                }

                @Override
                public void onError(Throwable failure) {
                    end.complete(failure);
                }

                @Override
                public void onCompleted() {
                    end.complete(null);
                    observer.onCompleted();
                }
            };
        }

        private ProduceRequest next() throws InterruptedException {
            ProduceRequest request = requests.poll(20, TimeUnit.SECONDS);
            if (request == null) {
                throw new AssertionError("nothing was passed on");
            }
            return request;
        }

        private void answer(ProduceRequest request, ProduceResult... results) {
            responses
                    .join()
                    .onNext(ProduceResponse.newBuilder()
                            .setRequestId(request.getRequestId())
                            .addAllResults(List.of(results))
                            .build());
        }
    }

    private void listen() throws IOException {
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                .addService(leader)
                .build()
                .start();
    }

    @AfterEach
    void close() {
        forwarding.close();
        if (server != null) {
            server.shutdownNow();
        }
    }

    private CompletableFuture<List<ProduceResult>> pass(int parts) {
        return relay.pass(
                2, java.util.Collections.nCopies(parts, PART), System.nanoTime() + TimeUnit.SECONDS.toNanos(20));
    }

    private static List<ProduceResult> results(CompletableFuture<List<ProduceResult>> passed) {
        return passed.orTimeout(20, TimeUnit.SECONDS).join();
    }

    @Test
    void theLeadersAnswersComeBackInAnyOrder() throws Exception {
        listen();
        List<CompletableFuture<List<ProduceResult>>> passed = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            passed.add(pass(1));
        }
        List<ProduceRequest> requests = List.of(leader.next(), leader.next(), leader.next());
        assertThat(requests).extracting(ProduceRequest::getTimeoutMillis).allMatch(millis -> millis > 0);
        for (int i = 2; i >= 0; i--) {
            leader.answer(
                    requests.get(i),
                    ProduceResult.newBuilder().setBaseOffset(100 + i).build());
            assertThat(results(passed.get(i)))
                    .extracting(ProduceResult::getBaseOffset)
                    .containsExactly(100L + i);
        }
        await().until(() -> readied.get() > 0 && relay.isReady());
        assertThat(traffic.requests()).isEqualTo(3);
        relay.end();
        assertThat(leader.end.orTimeout(20, TimeUnit.SECONDS).join())
                .as("it ends like any stream")
                .isNull();
    }

    @Test
    void anotherBrokersAddressIsNotTold() throws Exception {
        listen();
        CompletableFuture<List<ProduceResult>> passed = pass(2);
        leader.answer(
                leader.next(),
                ProduceResult.newBuilder()
                        .setError(ErrorDetail.newBuilder()
                                .setCode(ErrorCode.NOT_LEADER)
                                .setRetryable(true)
                                .setLeader(
                                        Endpoint.newBuilder().setHost("inside").setPort(1)))
                        .build(),
                ProduceResult.newBuilder().setBaseOffset(4).build());
        ProduceResult refused = results(passed).get(0);
        assertThat(refused.getError().getCode()).isEqualTo(ErrorCode.NOT_LEADER);
        assertThat(refused.getError().getRetryable()).isTrue();
        assertThat(refused.getError().hasLeader()).isFalse();
        assertThat(results(passed).get(1).getBaseOffset()).isEqualTo(4);
    }

    @Test
    void aLeaderThatIsNotReachedHasWrittenNothing() {
        for (int i = 0; i < 3; i++) {
            assertThat(results(pass(2))).hasSize(2).allSatisfy(result -> {
                assertThat(result.getError().getCode()).isEqualTo(ErrorCode.SHARD_UNAVAILABLE);
                assertThat(result.getError().getEffect()).isEqualTo(Effect.NOT_WRITTEN);
                assertThat(result.getError().getRetryable()).isTrue();
            });
        }
        await("the stream of the client is read on").until(relay::isReady);
    }

    @Test
    void aLeaderThatBreaksOffMayHaveWritten() throws Exception {
        listen();
        CompletableFuture<List<ProduceResult>> passed = pass(1);
        leader.next();
        if (server != null) {
            server.shutdownNow().awaitTermination();
        }
        assertThat(results(passed)).singleElement().satisfies(result -> {
            assertThat(result.getError().getCode()).isEqualTo(ErrorCode.UNKNOWN_OUTCOME);
            assertThat(result.getError().getEffect()).isEqualTo(Effect.UNKNOWN);
            assertThat(result.getError().getRetryable()).isTrue();
        });
        assertThat(traffic.failures()).isEqualTo(1);
        listen();
        CompletableFuture<List<ProduceResult>> again = pass(1);
        await("by a new connection").until(() -> again.isDone() || !leader.requests.isEmpty());
    }

    @Test
    void whatAClientHasLeftIsGivenUp() throws Exception {
        listen();
        var _ = pass(1);
        leader.next();
        await().until(relay::isReady);
        relay.end();
        assertThat(leader.end.orTimeout(20, TimeUnit.SECONDS).join())
                .as("what has no answer is given up")
                .isNotNull();
        assertThat(results(pass(1)))
                .singleElement()
                .satisfies(result -> assertThat(result.hasError()).isTrue());
    }
}
