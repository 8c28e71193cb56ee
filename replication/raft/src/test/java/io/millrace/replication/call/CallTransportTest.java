package io.millrace.replication.call;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.replication.net.Wire;
import io.millrace.testing.FreePorts;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class CallTransportTest {
    private static final String HOST = "127.0.0.1";
    private static final Duration NOTICED = Duration.ofSeconds(3);

    private final List<CallTransport> open = new ArrayList<>();

    private CallTransport start(int port, CallHandler handler) throws IOException {
        CallTransport started = CallTransport.start("test", HOST, port, 2, Wire.PLAIN, handler);
        open.add(started);
        return started;
    }

    private CallTransport caller() throws IOException {
        return start(0, (kind, request) -> new CompletableFuture<>());
    }

    @AfterEach
    void close() {
        open.forEach(CallTransport::close);
    }

    private static CompletableFuture<ByteBuffer> call(CallTransport from, CallTransport to, int kind, String what) {
        return from.call(1, HOST, to.address().getPort(), kind, what.getBytes(StandardCharsets.UTF_8));
    }

    private static String text(ByteBuffer buffer) {
        return StandardCharsets.UTF_8.decode(buffer).toString();
    }

    private static CompletableFuture<byte[]> done(String answer) {
        return CompletableFuture.completedFuture(answer.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void aNewAddressOfABrokerEndsTheCallsToItsFormerOne() throws Exception {
        CallTransport former = start(0, (kind, request) -> new CompletableFuture<>());
        CallTransport moved = start(0, (kind, request) -> done("moved"));
        CallTransport caller = caller();
        CompletableFuture<ByteBuffer> unanswered = call(caller, former, 1, "a");

        assertThat(text(call(caller, moved, 1, "b").get())).isEqualTo("moved");
        assertThatThrownBy(unanswered::get).hasCauseInstanceOf(IOException.class);
    }

    @Test
    void eachCallGetsItsOwnAnswerInWhateverOrderTheyCome() throws Exception {
        List<Runnable> answers = Collections.synchronizedList(new ArrayList<>());
        CallTransport peer = start(0, (kind, request) -> {
            String answer = kind + ":" + text(request);
            CompletableFuture<byte[]> future = new CompletableFuture<>();
            answers.add(() -> future.complete(answer.getBytes(StandardCharsets.UTF_8)));
            return future;
        });
        CallTransport caller = caller();
        List<CompletableFuture<ByteBuffer>> calls = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            calls.add(call(caller, peer, i, "x".repeat(i * 100) + i));
        }
        await().until(() -> answers.size() == 100);
        Collections.reverse(answers);
        answers.forEach(Runnable::run);
        for (int i = 0; i < 100; i++) {
            assertThat(text(calls.get(i).get())).isEqualTo(i + ":" + "x".repeat(i * 100) + i);
        }
    }

    @Test
    void aRefusalSaysWhy() throws Exception {
        CallTransport peer = start(0, (kind, request) -> {
            if (kind == 1) {
                return CompletableFuture.failedFuture(new CallRefusedException("not today"));
            }
            throw new IllegalStateException("broken");
        });
        CallTransport caller = caller();
        assertThatThrownBy(() -> call(caller, peer, 1, "").get())
                .hasCauseInstanceOf(CallRefusedException.class)
                .hasMessageContaining("not today");
        assertThatThrownBy(() -> call(caller, peer, 2, "").get())
                .hasCauseInstanceOf(CallRefusedException.class)
                .hasMessageContaining("broken");
    }

    @Test
    void whatWaitsFailsWithItsConnectionAndTheNextCallMakesAnother() throws Exception {
        int port = FreePorts.take(1).get(0);
        CallTransport first = start(port, (kind, request) -> new CompletableFuture<>());
        CallTransport caller = caller();
        CompletableFuture<ByteBuffer> waiting = call(caller, first, 1, "a");
        first.close();
        assertThatThrownBy(waiting::get)
                .isInstanceOf(ExecutionException.class)
                .hasCauseInstanceOf(IOException.class)
                .hasMessageContaining("the connection was closed");
        assertThatThrownBy(() -> caller.call(1, HOST, port, 1, new byte[0]).get())
                .hasCauseInstanceOf(IOException.class)
                .hasMessageContaining("cannot connect to " + HOST + ":" + port);

        CallTransport second = start(port, (kind, request) -> done("again"));
        assertThat(text(call(caller, second, 1, "b").get())).isEqualTo("again");
    }

    /** As where the network drops every packet: nothing tells that the connection is gone, and no other call is made. */
    @Test
    void aSilentPeerIsNoticedByTimeAndTheNextCallMakesAnotherConnection() throws Exception {
        CompletableFuture<ByteBuffer> unanswered;
        CallTransport caller = caller();
        int port = FreePorts.take(1).get(0);
        try (ServerSocket silent = new ServerSocket(port, 50, InetAddress.getLoopbackAddress())) {
            unanswered = caller.call(1, HOST, silent.getLocalPort(), 1, new byte[0]);
            long begin = System.nanoTime();
            assertThatThrownBy(unanswered::get).hasCauseInstanceOf(IOException.class);
            assertThat(Duration.ofNanos(System.nanoTime() - begin)).isLessThan(Duration.ofSeconds(20));
        }
        CallTransport peer = start(port, (kind, request) -> done("well"));
        assertThat(text(call(caller, peer, 2, "b").get())).isEqualTo("well");
    }

    /** What a call waits for may take long: the peer's disk is slow, its network is not. */
    @Test
    void aPeerThatTakesLongIsNotSilent() throws Exception {
        CompletableFuture<byte[]> answer = new CompletableFuture<>();
        CallTransport peer = start(0, (kind, request) -> answer);
        CompletableFuture<ByteBuffer> waiting = call(caller(), peer, 1, "a");
        await().during(NOTICED.plusSeconds(1)).atMost(Duration.ofSeconds(20)).until(() -> !waiting.isDone());
        answer.complete("late".getBytes(StandardCharsets.UTF_8));
        assertThat(text(waiting.get())).isEqualTo("late");
    }

    /** The release before this one takes a ping for a call that it does not know. */
    @Test
    void aRefusedPingIsASignOfLife() throws Exception {
        try (ServerSocket server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            CompletableFuture<ByteBuffer> waiting = caller().call(1, HOST, server.getLocalPort(), 1, new byte[0]);
            try (Socket peer = server.accept()) {
                DataInputStream in = new DataInputStream(peer.getInputStream());
                DataOutputStream out = new DataOutputStream(peer.getOutputStream());
                assertThat(in.readLong()).isEqualTo(CallFrame.PREFACE);
                for (int pings = 0; pings < 4; ) {
                    in.readInt();
                    int kind = in.readUnsignedByte();
                    long id = in.readLong();
                    if (kind == CallFrame.PING) {
                        pings++;
                        byte[] why = "unknown call 127".getBytes(StandardCharsets.UTF_8);
                        out.writeInt(1 + Long.BYTES + why.length);
                        out.writeByte(CallFrame.REFUSAL);
                        out.writeLong(id);
                        out.write(why);
                    }
                }
                assertThat(waiting).isNotDone();
            }
        }
    }

    @Test
    void silentConnectionsKeepNoPeerOut() throws Exception {
        CallTransport peer = start(0, (kind, request) -> done("well"));
        List<Socket> silent = new ArrayList<>();
        try {
            for (int i = 0; i < 200; i++) {
                silent.add(new Socket(
                        InetAddress.getLoopbackAddress(), peer.address().getPort()));
            }
            assertThat(text(call(caller(), peer, 2, "b").get())).isEqualTo("well");
        } finally {
            for (Socket each : silent) {
                each.close();
            }
        }
    }

    @Test
    void whoeverBeginsOtherwiseIsSentAway() throws Exception {
        CallTransport peer = start(0, (kind, request) -> done("no"));
        for (String greeting : List.of("GET / HTTP/1.1\r\n\r\n", "MLRCALL\u0007")) {
            try (Socket socket =
                    new Socket(InetAddress.getLoopbackAddress(), peer.address().getPort())) {
                socket.setSoTimeout(20_000);
                socket.getOutputStream().write(greeting.getBytes(StandardCharsets.ISO_8859_1));
                assertThat(socket.getInputStream().read()).isEqualTo(-1);
            }
        }
    }

    @Test
    void closingFailsWhatWaits() throws Exception {
        CallTransport peer = start(0, (kind, request) -> new CompletableFuture<>());
        CallTransport caller = caller();
        CompletableFuture<ByteBuffer> waiting = call(caller, peer, 1, "a");
        caller.close();
        await().atMost(Duration.ofSeconds(20))
                .untilAsserted(() -> assertThat(waiting).isCompletedExceptionally());
        assertThatThrownBy(() -> call(caller, peer, 1, "b").get()).hasCauseInstanceOf(IOException.class);
    }
}
