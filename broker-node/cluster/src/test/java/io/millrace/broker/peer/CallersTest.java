package io.millrace.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.broker.cluster.Address;
import io.millrace.broker.cluster.Caller;
import io.millrace.broker.cluster.Member;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.cluster.SecurityLevel;
import io.millrace.broker.tls.BrokerTls;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.StatusRequest;
import io.millrace.testing.FreePorts;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A broker that is in no cluster remembers who has called it, and where the caller can be asked. */
@Timeout(60)
class CallersTest {
    private static final UUID CLUSTER = new UUID(1, 2);

    private final Peer peer = new Peer(1, 1, "127.0.0.1", FreePorts.take(1).get(0), 7073, 7074);
    private final Member self = new Member(peer, null, List.of(), 1, 1, SecurityLevel.OPEN, null, false);
    private final PeerServer server =
            PeerServer.start(peer.host(), self, BrokerTls.NONE.peers(), System::nanoTime, Runnable::run);
    private final ManagedChannel channel = NettyChannelBuilder.forAddress(peer.host(), peer.clusterPort())
            .usePlaintext()
            .build();

    @AfterEach
    void close() {
        channel.shutdownNow();
        server.close();
    }

    private Caller call(@Nullable String address) {
        assertThatThrownBy(() -> PeerServiceGrpc.newBlockingStub(channel)
                        .withInterceptors(new Headers(PeerServer.PROTOCOL, CLUSTER, 2, 1, 1, address).sent())
                        .withDeadlineAfter(30, TimeUnit.SECONDS)
                        .status(StatusRequest.getDefaultInstance()))
                .isInstanceOf(StatusRuntimeException.class)
                .hasMessageContaining("The broker is starting");
        return server.callers().all().get(0);
    }

    @Test
    void aCallerSaysItsAddress() {
        assertThat(call("host-2:7172"))
                .isEqualTo(new Caller(CLUSTER, 2, new Address("host-2", 7172), peer.address(), false));
        assertThat(call("[::1]:7172").address()).isEqualTo(new Address("::1", 7172));
    }

    @Test
    void aCallerWithAnUnusableAddressStillCounts() {
        for (String address : List.of("", "host", "host:0", "two words:1", "a/b:1", "user@host:1")) {
            assertThat(call(address)).as(address).isEqualTo(new Caller(CLUSTER, 2, null, peer.address(), false));
        }
    }

    @Test
    void eachCallerIsKeptOnceAndTheOldestAreForgotten() {
        for (int broker = 0; broker <= Callers.LIMIT; broker++) {
            server.callers().add(Caller.named(CLUSTER, broker));
            server.callers().add(Caller.named(CLUSTER, 0));
        }
        assertThat(server.callers().all())
                .hasSize(Callers.LIMIT)
                .startsWith(Caller.named(CLUSTER, 0))
                .doesNotContain(Caller.named(CLUSTER, 1))
                .doesNotHaveDuplicates();
    }
}
