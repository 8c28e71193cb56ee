package io.millrace.kafka.api.security;

import io.millrace.broker.access.ScramVerifier;
import io.millrace.broker.access.User;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.CredentialInfo;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.jspecify.annotations.Nullable;

/** Lists the users that have a password, with the mechanisms for it. */
record DescribeScramCredentials(KafkaCore core) implements Api.Handler<DescribeUserScramCredentialsRequestData> {
    private static final Map<ScramVerifier.Mechanism, Byte> CODES = Map.of(
            ScramVerifier.Mechanism.SCRAM_SHA_256, (byte) 1,
            ScramVerifier.Mechanism.SCRAM_SHA_512, (byte) 2);

    /** Returns the mechanism with one of Kafka's codes; null: there is none. */
    static ScramVerifier.@Nullable Mechanism mechanism(byte code) {
        return CODES.entrySet().stream()
                .filter(each -> each.getValue() == code)
                .map(Map.Entry::getKey)
                .findAny()
                .orElse(null);
    }

    @Override
    public CompletableFuture<DescribeUserScramCredentialsResponseData> answer(
            DescribeUserScramCredentialsRequestData request, Call call) {
        return KafkaCore.run(core.calls(), () -> {
            DescribeUserScramCredentialsResponseData response = new DescribeUserScramCredentialsResponseData();
            try {
                Map<String, User> users = new LinkedHashMap<>();
                core.core().logins().admin().users(call.caller()).stream()
                        .filter(User::hasPassword)
                        .forEach(user -> users.put(user.name(), user));
                List<UserName> wanted = request.users();
                if (wanted == null || wanted.isEmpty()) {
                    users.values().forEach(user -> response.results().add(described(user)));
                } else {
                    response.setResults(requested(users, wanted));
                }
            } catch (FaultException e) {
                response.setErrorCode(AccessFaults.code(e.fault(), core.core().clientLogins()))
                        .setErrorMessage(e.fault().message());
            }
            return response;
        });
    }

    private static List<DescribeUserScramCredentialsResult> requested(Map<String, User> users, List<UserName> wanted) {
        Set<String> seen = new HashSet<>();
        return wanted.stream()
                .map(name -> {
                    User user = users.get(name.name());
                    if (!seen.add(name.name())) {
                        return failed(
                                name, KafkaError.DUPLICATE_RESOURCE, "The user appears more than once in the request.");
                    }
                    return user == null
                            ? failed(
                                    name,
                                    KafkaError.RESOURCE_NOT_FOUND,
                                    "The user does not exist or has no SCRAM credentials.")
                            : described(user);
                })
                .toList();
    }

    private static DescribeUserScramCredentialsResult failed(UserName name, short error, String message) {
        return new DescribeUserScramCredentialsResult()
                .setUser(name.name())
                .setErrorCode(error)
                .setErrorMessage(message);
    }

    private static DescribeUserScramCredentialsResult described(User user) {
        return new DescribeUserScramCredentialsResult()
                .setUser(user.name())
                .setCredentialInfos(user.verifiers().stream()
                        .map(each -> new CredentialInfo()
                                .setMechanism(CODES.getOrDefault(each.mechanism(), (byte) 0))
                                .setIterations(each.rounds()))
                        .toList());
    }
}
