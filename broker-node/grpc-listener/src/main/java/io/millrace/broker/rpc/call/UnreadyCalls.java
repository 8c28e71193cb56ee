package io.millrace.broker.rpc.call;

import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.millrace.broker.access.Caller;
import io.millrace.broker.login.UnreadyClients;
import io.millrace.broker.login.UnreadyClients.Reason;

/** Notes the calls without TLS or without a login. Thread safe. */
record UnreadyCalls(UnreadyClients clients) {

    void note(ServerCall<?, ?> call, Metadata headers, Caller caller) {
        if (!clients.isOn()) {
            return;
        }
        if (call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION) == null) {
            clients.add(caller, UserAgent.of(headers).name(), Reason.PLAINTEXT);
        } else if (caller.user().isEmpty()) {
            clients.add(caller, UserAgent.of(headers).name(), Reason.NO_LOGIN);
        }
    }
}
