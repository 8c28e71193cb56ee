package io.millrace.broker.net;

import io.millrace.broker.name.Namespace;
import io.millrace.management.ClientConnection;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.ssl.SslHandler;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLHandshakeException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One client connection as operators see it. As the first handler of the pipeline, it counts all bytes. Thread safe. */
public final class ClientSocket extends ChannelDuplexHandler {
    private static final Logger LOG = LoggerFactory.getLogger(ClientSocket.class);

    private final Channel channel;
    private final String protocol;
    private final Refusals refusals;
    private final long connectedMillis;
    private final ConnectedClient client = new ConnectedClient();
    private final ByteRate received;
    private final ByteRate sent;
    private volatile @Nullable Session session;

    /** The state and the closing handshake of a protocol that has them. Called on the event loop. */
    public interface Session {
        /** Returns the connection with the protocol's state; empty if it is not open. */
        Optional<ClientConnection> describe(ClientConnection socket);

        void close(String reason);
    }

    ClientSocket(Channel channel, String protocol, Refusals refusals, long connectedMillis, long nanos) {
        this.channel = channel;
        this.protocol = protocol;
        this.refusals = refusals;
        this.connectedMillis = connectedMillis;
        this.received = new ByteRate(nanos);
        this.sent = new ByteRate(nanos);
    }

    public ConnectedClient client() {
        return client;
    }

    public void attach(Session opened) {
        session = opened;
    }

    /** Records a refusal, if the connection is that of a gRPC, Kafka or AMQP client. */
    public static void refused(Channel connection, String reason) {
        ClientSocket socket = connection.pipeline().get(ClientSocket.class);
        if (socket != null) {
            socket.refused(reason);
        }
    }

    /** Records that the connection or one of its requests was refused. */
    public void refused(String reason) {
        String host = channel.remoteAddress() instanceof InetSocketAddress peer
                ? peer.getAddress().getHostAddress()
                : "";
        refusals.add(new Refusals.Client(protocol, host, client.user(), client.name()), reason, true);
    }

    @Override
    public void channelRead(ChannelHandlerContext context, Object message) {
        if (message instanceof ByteBuf bytes) {
            received.add(bytes.readableBytes());
        }
        context.fireChannelRead(message);
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (message instanceof ByteBuf bytes) {
            sent.add(bytes.readableBytes());
        }
        var _ = context.write(message, promise);
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        SslHandler tls = context.pipeline().get(SslHandler.class);
        if (tls != null && tls.handshakeFuture().cause() instanceof SSLHandshakeException failure) {
            refused("the TLS handshake failed: " + failure.getMessage());
        }
        context.fireChannelInactive();
    }

    void sample(long nanos) {
        received.sample(nanos);
        sent.sample(nanos);
    }

    /** The result is empty if no client has used the connection yet. */
    CompletableFuture<Optional<ClientConnection>> describe(int broker, long nanos) {
        Namespace namespace = client.namespace();
        if (namespace == null) {
            return CompletableFuture.completedFuture(Optional.empty());
        }
        ClientConnection socket = new ClientConnection(
                client.id().toString(),
                broker,
                protocol,
                namespace.name(),
                client.user(),
                client.name(),
                client.library(),
                ClientConnection.Address.of(channel.remoteAddress()),
                ClientConnection.Address.of(channel.localAddress()),
                channel.pipeline().get(SslHandler.class) != null,
                connectedMillis,
                received.at(nanos),
                sent.at(nanos),
                0,
                false,
                Map.of(),
                List.of());
        Session open = session;
        return open == null
                ? CompletableFuture.completedFuture(Optional.of(socket))
                : CompletableFuture.supplyAsync(() -> open.describe(socket), channel.eventLoop());
    }

    void evict(String reason) {
        Session open = session;
        if (open == null) {
            LOG.info("Closing the {} connection from {}: {}", protocol, channel.remoteAddress(), reason);
            ConnectionLimit.closeAtOnce(channel);
        } else {
            channel.eventLoop().execute(() -> open.close(reason));
        }
    }
}
