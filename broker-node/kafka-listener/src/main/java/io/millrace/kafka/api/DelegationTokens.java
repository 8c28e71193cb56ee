package io.millrace.kafka.api;

import io.millrace.kafka.fault.KafkaError;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.CreateDelegationTokenResponseData;
import org.apache.kafka.common.message.DescribeDelegationTokenRequestData;
import org.apache.kafka.common.message.DescribeDelegationTokenResponseData;
import org.apache.kafka.common.message.ExpireDelegationTokenRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenResponseData;
import org.apache.kafka.common.message.RenewDelegationTokenRequestData;
import org.apache.kafka.common.message.RenewDelegationTokenResponseData;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Responds as a Kafka broker on which delegation tokens are disabled. Clients derive a broker's version from its APIs, and
 * would take one without these for Kafka 1.0.
 */
final class DelegationTokens {
    private DelegationTokens() {}

    static List<Api> all() {
        return List.of(
                Api.of(
                        38,
                        1,
                        3,
                        2,
                        CreateDelegationTokenRequestData::new,
                        (request, call) -> disabled(new CreateDelegationTokenResponseData()::setErrorCode)),
                Api.of(
                        39,
                        1,
                        2,
                        2,
                        RenewDelegationTokenRequestData::new,
                        (request, call) -> disabled(new RenewDelegationTokenResponseData()::setErrorCode)),
                Api.of(
                        40,
                        1,
                        2,
                        2,
                        ExpireDelegationTokenRequestData::new,
                        (request, call) -> disabled(new ExpireDelegationTokenResponseData()::setErrorCode)),
                Api.of(
                        41,
                        1,
                        3,
                        2,
                        DescribeDelegationTokenRequestData::new,
                        (request, call) -> disabled(new DescribeDelegationTokenResponseData()::setErrorCode)));
    }

    private static CompletableFuture<ApiMessage> disabled(Function<Short, ApiMessage> response) {
        return CompletableFuture.completedFuture(response.apply(KafkaError.DELEGATION_TOKEN_AUTH_DISABLED));
    }
}
