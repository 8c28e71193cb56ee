package io.millrace.broker.rpc.call;

import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.millrace.broker.access.Caller;
import io.millrace.broker.forward.ChannelPool;
import io.millrace.broker.net.ClientSocket;
import io.millrace.broker.net.ClientSockets;
import io.millrace.broker.net.ConnectedClient;
import io.millrace.error.Fault;
import java.net.SocketAddress;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the client connection of a call. The connections of brokers and consoles carry the calls of many clients, and
 * count as none. Thread safe.
 *
 * @param isOfConsole recognizes the calls of this broker's console
 * @param isOpen whether security is off. Only then is a broker recognized by its user agent, which any client can send
 */
public record CallSockets(ClientSockets sockets, Predicate<Metadata> isOfConsole, boolean isOpen) {
    /** Notes the caller on its connection, and returns the client; null if there is none. */
    @Nullable
    ConnectedClient accepted(ServerCall<?, ?> call, Metadata headers, Caller caller) {
        ClientSocket socket = introduce(call, headers);
        if (socket == null) {
            return null;
        }
        socket.client().actsAs(caller);
        return socket.client();
    }

    void refused(ServerCall<?, ?> call, Metadata headers, Fault fault) {
        ClientSocket socket = introduce(call, headers);
        if (socket != null && !fault.code().isRetryable()) {
            socket.refused(fault.message());
        }
    }

    private @Nullable ClientSocket introduce(ServerCall<?, ?> call, Metadata headers) {
        UserAgent agent = UserAgent.of(headers);
        if (Callers.isOfBroker(call)
                || isOfConsole.test(headers)
                || (isOpen && agent.program().equals(ChannelPool.USER_AGENT))) {
            return null;
        }
        SocketAddress local = call.getAttributes().get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR);
        SocketAddress remote = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        ClientSocket socket = local == null || remote == null ? null : sockets.find(local, remote);
        if (socket != null) {
            socket.client().setName(agent.program());
            socket.client().setLibrary(agent.library());
        }
        return socket;
    }
}
