package io.millrace.kafka.api.security;

import io.millrace.broker.access.ScramProof;
import io.millrace.broker.access.ScramVerifier;
import io.millrace.broker.login.ScramUsers;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.jspecify.annotations.Nullable;

/**
 * Sets and removes passwords, each for one mechanism. A user that does not exist is created, without rights. The client
 * computes the verifier, so the broker cannot check the length of the password.
 */
record AlterScramCredentials(KafkaCore core) implements Api.Handler<AlterUserScramCredentialsRequestData> {
    /** Why a user's changes are refused. */
    private record Refusal(short error, String message) {}

    @Override
    public CompletableFuture<AlterUserScramCredentialsResponseData> answer(
            AlterUserScramCredentialsRequestData request, Call call) {
        return KafkaCore.run(core.calls(), () -> {
            Map<String, Map<ScramVerifier.Mechanism, @Nullable ScramVerifier>> changes = new LinkedHashMap<>();
            Map<String, Refusal> refusals = new LinkedHashMap<>();
            request.deletions().forEach(one -> add(changes, refusals, one.name(), one.mechanism(), null));
            request.upsertions().forEach(one -> add(changes, refusals, one.name(), one.mechanism(), one));
            AlterUserScramCredentialsResponseData response = new AlterUserScramCredentialsResponseData();
            changes.forEach((name, wanted) -> {
                AlterUserScramCredentialsResult result = new AlterUserScramCredentialsResult().setUser(name);
                Refusal refusal = change(call, name, wanted, refusals.get(name));
                response.results()
                        .add(
                                refusal == null
                                        ? result
                                        : result.setErrorCode(refusal.error()).setErrorMessage(refusal.message()));
            });
            return response;
        });
    }

    /** @param set null: the verifier of the mechanism is removed */
    private static void add(
            Map<String, Map<ScramVerifier.Mechanism, @Nullable ScramVerifier>> changes,
            Map<String, Refusal> refusals,
            String name,
            byte code,
            @Nullable ScramCredentialUpsertion set) {
        Map<ScramVerifier.Mechanism, @Nullable ScramVerifier> ofUser =
                changes.computeIfAbsent(name, any -> new LinkedHashMap<>());
        ScramVerifier.Mechanism mechanism = DescribeScramCredentials.mechanism(code);
        if (mechanism == null) {
            refusals.put(name, new Refusal(KafkaError.UNSUPPORTED_SASL_MECHANISM, "Unknown SCRAM mechanism."));
        } else if (ofUser.containsKey(mechanism)) {
            refusals.put(
                    name, new Refusal(KafkaError.DUPLICATE_RESOURCE, "The request alters the same credential twice."));
        } else if (set != null
                && (set.iterations() < ScramVerifier.MIN_ROUNDS || set.iterations() > ScramVerifier.MAX_ROUNDS)) {
            refusals.put(
                    name,
                    new Refusal(
                            KafkaError.UNACCEPTABLE_CREDENTIAL,
                            "The number of iterations must be between " + ScramVerifier.MIN_ROUNDS + " and "
                                    + ScramVerifier.MAX_ROUNDS + "."));
        } else if (set != null && !ScramProof.isSalted(mechanism, set.saltedPassword(), set.salt())) {
            refusals.put(
                    name,
                    new Refusal(KafkaError.UNACCEPTABLE_CREDENTIAL, "The salted password has an invalid length."));
        } else {
            ofUser.put(
                    mechanism,
                    set == null
                            ? null
                            : ScramProof.verifier(mechanism, set.saltedPassword(), set.salt(), set.iterations()));
        }
    }

    /** Returns why the changes are refused; null: they were made. */
    private @Nullable Refusal change(
            Call call,
            String name,
            Map<ScramVerifier.Mechanism, @Nullable ScramVerifier> wanted,
            @Nullable Refusal refusal) {
        ScramUsers users = core.core().clientLogins().users();
        try {
            users.check(call.caller(), name);
            if (refusal != null) {
                return refusal;
            }
            return users.change(call.caller(), name, wanted)
                    ? null
                    : new Refusal(KafkaError.RESOURCE_NOT_FOUND, "The user has no credential for this mechanism.");
        } catch (FaultException e) {
            return new Refusal(
                    AccessFaults.code(e.fault(), core.core().clientLogins()),
                    e.fault().message());
        }
    }
}
