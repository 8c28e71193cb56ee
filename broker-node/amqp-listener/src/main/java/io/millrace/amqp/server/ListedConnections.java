package io.millrace.amqp.server;

import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.broker.manage.Clients;
import io.millrace.management.ClientConnection;
import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.handler.ssl.SslHandler;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Describes and closes this broker's AMQP connections for management tools, each on its event loop. Thread safe. */
record ListedConnections(int broker, ChannelGroup sockets) implements Clients.Source {
    @Override
    public CompletableFuture<List<ClientConnection>> connections() {
        List<CompletableFuture<Optional<ClientConnection>>> all = sockets.stream()
                .map(socket ->
                        CompletableFuture.supplyAsync(() -> open(socket).map(this::describe), socket.eventLoop()))
                .toList();
        return CompletableFuture.allOf(all.toArray(CompletableFuture[]::new))
                .thenApply(
                        done -> all.stream().flatMap(one -> one.join().stream()).toList());
    }

    @Override
    public void disconnect(String id, String reason) {
        sockets.forEach(socket -> socket.eventLoop()
                .execute(() -> open(socket)
                        .filter(connection -> connection.id().toString().equals(id))
                        .ifPresent(connection ->
                                connection.fail(new AmqpException(ReplyCode.CONNECTION_FORCED, reason), 0))));
    }

    private static Optional<AmqpConnection> open(Channel socket) {
        return Optional.ofNullable(socket.pipeline().get(AmqpConnection.class)).filter(AmqpConnection::isOpen);
    }

    private ClientConnection describe(AmqpConnection connection) {
        Channel socket = connection.socket();
        return new ClientConnection(
                connection.id().toString(),
                broker,
                "AMQP 0-9-1",
                connection.caller().namespace().name(),
                connection.caller().user(),
                ClientConnection.Address.of(socket.remoteAddress()),
                ClientConnection.Address.of(socket.localAddress()),
                socket.pipeline().get(SslHandler.class) != null,
                connection.connectedMillis(),
                connection.handshake().heartbeat(),
                connection.isBlocked(),
                connection.handshake().clientProperties(),
                connection.channels().stream()
                        .map(ClientChannel::describe)
                        .sorted(Comparator.comparingInt(ClientConnection.Channel::number))
                        .toList());
    }
}
