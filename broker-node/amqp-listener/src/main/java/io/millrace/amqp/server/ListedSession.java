package io.millrace.amqp.server;

import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.broker.net.ClientSocket;
import io.millrace.broker.net.ConnectedClient;
import io.millrace.management.ClientConnection;
import java.util.Comparator;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes and closes an AMQP connection for management tools. Used on its event loop. */
record ListedSession(AmqpConnection connection) implements ClientSocket.Session {
    /** Takes the name and the library of a client from its properties. */
    static void introduce(ConnectedClient client, Map<String, String> properties) {
        client.setName(properties.getOrDefault("connection_name", ""));
        client.setLibrary(Stream.of("product", "version", "platform")
                .map(properties::get)
                .filter(Objects::nonNull)
                .collect(Collectors.joining(" ")));
    }

    @Override
    public Optional<ClientConnection> describe(ClientConnection socket) {
        if (!connection.isOpen()) {
            return Optional.empty();
        }
        return Optional.of(socket.withSession(
                connection.handshake().heartbeat(),
                connection.publishGate().isBlocked(),
                connection.handshake().clientProperties(),
                connection.channels().stream()
                        .map(ClientChannel::describe)
                        .sorted(Comparator.comparingInt(ClientConnection.Channel::number))
                        .toList()));
    }

    @Override
    public void close(String reason) {
        connection.fail(new AmqpException(ReplyCode.CONNECTION_FORCED, reason), 0);
    }
}
