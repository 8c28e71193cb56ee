package io.millrace.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Attributes;
import io.grpc.Server;
import io.grpc.ServerTransportFilter;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.Member;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.cluster.SecurityLevel;
import io.millrace.broker.tls.BrokerTls;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.StatusRequest;
import io.millrace.internal.v1.StatusResponse;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The connections to other brokers: as many as there are brokers, whatever their addresses were, and none that is silent. */
@Timeout(60)
class PeerClientTest {
    private final Map<Integer, Peer> peers = new ConcurrentHashMap<>();
    private final PeerClient client =
            new PeerClient(PeerClientTest::self, peers::get, BrokerTls.NONE.peers(), System::nanoTime);
    private final OtherBroker first = new OtherBroker();
    private final OtherBroker second = new OtherBroker();

    private static Member self() {
        Peer me = peer(1, 7072);
        return new Member(
                me,
                null,
                List.of(),
                1,
                1,
                SecurityLevel.OPEN,
                new Formation(new UUID(1, 2), 1, List.of(me), 1, SecurityLevel.OPEN),
                false);
    }

    private static Peer peer(int broker, int port) {
        return new Peer(broker, 1, "127.0.0.1", port, 7073, 7074);
    }

    /** Counts its connections, and answers the status or nothing. */
    private static final class OtherBroker extends PeerServiceGrpc.PeerServiceImplBase {
        private final AtomicInteger connections = new AtomicInteger();
        private final AtomicInteger calls = new AtomicInteger();
        private final Server server;
        private volatile boolean isSilent;

        private OtherBroker() {
            InetSocketAddress any = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
            try {
                server = NettyServerBuilder.forAddress(any)
                        .addService(this)
                        .addTransportFilter(new ServerTransportFilter() {
                            @Override
                            public Attributes transportReady(Attributes attributes) {
                                connections.incrementAndGet();
                                return attributes;
                            }

                            @Override
                            public void transportTerminated(Attributes attributes) {
                                connections.decrementAndGet();
                            }
                        })
                        .build()
                        .start();
            } catch (IOException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public void status(StatusRequest request, StreamObserver<StatusResponse> to) {
            calls.incrementAndGet();
            if (!isSilent) {
                to.onNext(StatusResponse.getDefaultInstance());
                to.onCompleted();
            }
        }
    }

    @AfterEach
    void close() {
        client.close();
        first.server.shutdownNow();
        second.server.shutdownNow();
    }

    private void ask(int broker) {
        assertThat(client.status(broker, System.nanoTime() + TimeUnit.SECONDS.toNanos(30)))
                .isNotNull();
    }

    @Test
    void aBrokerThatMovedLeavesNoConnectionBehind() {
        for (int move = 0; move < 20; move++) {
            OtherBroker now = move % 2 == 0 ? first : second;
            OtherBroker before = move % 2 == 0 ? second : first;
            peers.put(2, peer(2, now.server.getPort()));
            ask(2);
            await().until(() -> now.connections.get() == 1 && before.connections.get() == 0);
        }
    }

    @Test
    void theConnectionToARemovedBrokerIsClosed() {
        peers.put(2, peer(2, first.server.getPort()));
        ask(2);
        peers.remove(2);
        peers.put(3, peer(3, second.server.getPort()));
        ask(3);
        await().until(() -> first.connections.get() == 0 && second.connections.get() == 1);
    }

    @Test
    void callsToASilentBrokerFailAtOnceAndTheNextOneConnectsAgain() {
        peers.put(2, peer(2, first.server.getPort()));
        first.isSilent = true;
        CompletableFuture<Void> waiting = CompletableFuture.runAsync(() -> ask(2));
        await().until(() -> first.calls.get() == 1);

        client.silent(2);

        assertThatThrownBy(() -> waiting.get(20, TimeUnit.SECONDS)).hasCauseInstanceOf(FaultException.class);
        first.isSilent = false;
        ask(2);
    }
}
