package io.millrace.broker.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.Unpooled;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ClientPortTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();
    private static final int GREETING = 42;

    private final EventLoopGroup loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final AtomicInteger accepted = new AtomicInteger();
    private final ClientPort port = new ClientPort(
            new ServerBootstrap().group(loops),
            new ConnectionLimit(
                    "test",
                    1,
                    0,
                    ConnectionBudget.ofProcess(),
                    new Refusals(1, InstantSource.system()),
                    System::nanoTime),
            connection -> accepted.incrementAndGet(),
            connection -> connection.eventLoop().execute(() -> {
                var _ = connection.writeAndFlush(Unpooled.buffer().writeByte(GREETING));
            }));

    @AfterEach
    void stop() {
        port.close();
        loops.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly();
    }

    private static Socket connect(int number) throws IOException {
        Socket socket = new Socket(LOOPBACK, number);
        socket.setSoTimeout(20_000);
        return socket;
    }

    @Test
    void closesConnectionsAboveTheLimit() throws IOException {
        int number = port.bind(new InetSocketAddress(LOOPBACK, 0));
        try (Socket first = connect(number);
                Socket second = connect(number)) {
            assertThat(first.getInputStream().read()).isEqualTo(GREETING);
            assertThat(second.getInputStream().read()).isEqualTo(-1);
            assertThat(accepted).hasValue(1);
        }
    }

    @Test
    void keepsConnectionsUntilItIsClosed() throws IOException {
        try (Socket client = connect(port.bind(new InetSocketAddress(LOOPBACK, 0)))) {
            assertThat(client.getInputStream().read()).isEqualTo(GREETING);
            port.unbind();
            assertThat(port.connections().size()).isOne();
            port.close();
            assertThat(client.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void reportsAnAddressInUse() throws IOException {
        int number = port.bind(new InetSocketAddress(LOOPBACK, 0));
        assertThatThrownBy(() -> port.bind(new InetSocketAddress(LOOPBACK, number)))
                .isInstanceOf(IOException.class)
                .hasCauseInstanceOf(BindException.class);
    }
}
