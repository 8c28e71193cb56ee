package io.millrace.client.transport;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The login of a client: adds the newest token to each call. Brokers recognize the client by a random value, so that it
 * can renew the login of its open streams. Thread safe.
 */
final class Login implements ClientInterceptor {
    /** Header with the token of the client's user. */
    static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    /** Header with the value of this client. */
    static final Metadata.Key<String> CLIENT = Metadata.Key.of("millrace-login", Metadata.ASCII_STRING_MARSHALLER);

    private static final Logger LOG = LoggerFactory.getLogger(Login.class);
    private static final int BYTES = 16;

    private final Supplier<String> source;
    private final String client;
    private volatile String token;

    /** @param source returns the newest token; empty: the client has no login */
    Login(Supplier<String> source) {
        this.source = source;
        this.token = sendable(source.get());
        byte[] value = new byte[BYTES];
        new SecureRandom().nextBytes(value);
        this.client = HexFormat.of().formatHex(value);
    }

    /** gRPC would omit a header with other characters, and write its value to the log. */
    private static String sendable(String token) {
        if (token.chars().allMatch(each -> each >= ' ' && each <= '~')) {
            return token;
        }
        LOG.warn(
                "Ignoring a token that has a line break or a character that is not ASCII. Supply only the token itself.");
        return "";
    }

    /** Returns the token that calls have now. */
    String token() {
        return token;
    }

    /** Reads the token again, and returns whether it has changed. If that fails, the earlier one stays in use. */
    boolean refresh() {
        String before = token;
        try {
            String next = sendable(source.get());
            if (!next.isEmpty()) {
                token = next;
            }
        } catch (Throwable e) {
            LOG.warn("Failed to reload the token; continuing with the previous one: {}", e.toString());
        }
        return !token.equals(before);
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            public void start(Listener<A> listener, Metadata headers) {
                String now = token;
                if (!now.isEmpty()) {
                    headers.put(AUTHORIZATION, "Bearer " + now);
                    headers.put(CLIENT, client);
                }
                super.start(listener, headers);
            }
        };
    }
}
