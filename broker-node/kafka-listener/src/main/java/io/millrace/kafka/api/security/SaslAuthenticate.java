package io.millrace.kafka.api.security;

import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslAuthenticateResponseData;

/** Passes the messages of a login on. All refusals have the same text. */
record SaslAuthenticate() implements Api.Handler<SaslAuthenticateRequestData> {
    private static final int FIRST_WITH_LIFETIME = 1;

    @Override
    public CompletableFuture<SaslAuthenticateResponseData> answer(SaslAuthenticateRequestData request, Call call) {
        return call.login()
                .receive(request.authBytes())
                .thenApply(answer -> answer == null
                        ? new SaslAuthenticateResponseData()
                                .setErrorCode(KafkaError.SASL_AUTHENTICATION_FAILED)
                                .setErrorMessage("Authentication failed: invalid user name, password or token.")
                        : new SaslAuthenticateResponseData()
                                .setAuthBytes(answer)
                                .setSessionLifetimeMs(
                                        call.version() < FIRST_WITH_LIFETIME
                                                ? 0
                                                : call.login().lifetimeMillis()));
    }
}
