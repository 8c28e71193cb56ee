package io.millrace.broker.rpc.call;

import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.millrace.broker.access.Caller;
import io.millrace.broker.login.UnreadyClients;
import io.millrace.broker.login.UnreadyClients.Reason;
import org.jspecify.annotations.Nullable;

/** Notes the calls without TLS or without a login. Thread safe. */
record UnreadyCalls(UnreadyClients clients) {
    private static final Metadata.Key<String> USER_AGENT =
            Metadata.Key.of("user-agent", Metadata.ASCII_STRING_MARSHALLER);

    /** What gRPC appends to the name of the program. */
    private static final String LIBRARY = "grpc-";

    void note(ServerCall<?, ?> call, Metadata headers, Caller caller) {
        if (!clients.isOn()) {
            return;
        }
        if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) == null) {
            clients.add(caller, name(headers.get(USER_AGENT)), Reason.PLAINTEXT);
        } else if (caller.user().isEmpty()) {
            clients.add(caller, name(headers.get(USER_AGENT)), Reason.NO_LOGIN);
        }
    }

    private static String name(@Nullable String userAgent) {
        if (userAgent == null) {
            return "";
        }
        int library = userAgent.indexOf(LIBRARY);
        return (library > 0 ? userAgent.substring(0, library) : userAgent).strip();
    }
}
