package io.millrace.kafka.api.security;

import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.security.ConnectionLogin;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.message.SaslHandshakeResponseData;

/** Begins a login with one of SASL's mechanisms. */
record SaslHandshake() implements Api.Handler<SaslHandshakeRequestData> {
    /** In version 0 the login's messages follow without a header. */
    private static final int FIRST_WITH_REQUESTS = 1;

    @Override
    public CompletableFuture<SaslHandshakeResponseData> answer(SaslHandshakeRequestData request, Call call) {
        return CompletableFuture.completedFuture(new SaslHandshakeResponseData()
                .setErrorCode(call.login().begin(request.mechanism(), call.version() < FIRST_WITH_REQUESTS))
                .setMechanisms(ConnectionLogin.mechanisms()));
    }
}
