package io.millrace.broker.peer;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The caller and the target of a call between brokers, in its headers. Immutable.
 *
 * @param target the broker that the call is for; -1: any broker that answers
 * @param address the caller's cluster port as host:port, or null if the header is missing
 */
record Headers(
        int protocol,
        UUID clusterId,
        int broker,
        int incarnation,
        int target,
        @Nullable String address) {
    private static final Metadata.Key<String> KEY = Metadata.Key.of("millrace-peer", Metadata.ASCII_STRING_MARSHALLER);
    private static final Metadata.Key<String> ADDRESS =
            Metadata.Key.of("millrace-peer-address", Metadata.ASCII_STRING_MARSHALLER);

    /** @throws IllegalArgumentException where the headers are missing or cannot be parsed */
    static Headers read(Metadata metadata) {
        String text = metadata.get(KEY);
        String[] words = text == null ? new String[0] : text.split(" ", -1);
        if (words.length != 5) {
            throw new IllegalArgumentException("invalid millrace-peer header '" + text + "'");
        }
        return new Headers(
                Integer.parseInt(words[0]),
                UUID.fromString(words[1]),
                Integer.parseInt(words[2]),
                Integer.parseInt(words[3]),
                Integer.parseInt(words[4]),
                metadata.get(ADDRESS));
    }

    private String text() {
        return protocol + " " + clusterId + " " + broker + " " + incarnation + " " + target;
    }

    ClientInterceptor sent() {
        return new ClientInterceptor() {
            @Override
            public <Q, A> ClientCall<Q, A> interceptCall(
                    MethodDescriptor<Q, A> method, CallOptions options, Channel channel) {
                return new SimpleForwardingClientCall<>(channel.newCall(method, options)) {
                    @Override
                    public void start(Listener<A> listener, Metadata headers) {
                        headers.put(KEY, text());
                        if (address != null) {
                            headers.put(ADDRESS, address);
                        }
                        super.start(listener, headers);
                    }
                };
            }
        };
    }
}
