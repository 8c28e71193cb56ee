package io.millrace.kafka.security;

import io.millrace.broker.access.ScramVerifier;
import io.millrace.broker.login.ClientLogins;
import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The mechanisms SCRAM-SHA-256 and SCRAM-SHA-512, in which the password is not sent. */
final class ScramAttempt implements Attempt {
    private final ClientLogins logins;
    private final ScramVerifier.Mechanism mechanism;
    private final @Nullable InetAddress address;
    private final Supplier<String> nonces;
    private @Nullable ScramExchange exchange;

    ScramAttempt(
            ClientLogins logins,
            ScramVerifier.Mechanism mechanism,
            @Nullable InetAddress address,
            Supplier<String> nonces) {
        this.logins = logins;
        this.mechanism = mechanism;
        this.address = address;
        this.nonces = nonces;
    }

    @Override
    public CompletableFuture<Step> receive(byte[] message) {
        ScramExchange begun = exchange;
        if (begun == null) {
            ScramExchange next = ScramExchange.begin(message);
            exchange = next;
            byte[] challenge = next.challenge(logins.verifier(next.user(), mechanism), nonces.get());
            return CompletableFuture.completedFuture(new Step(challenge, null));
        }
        ScramExchange.Proof proof = begun.proof(message);
        return logins.prove(begun.user(), begun.verifier(), proof.value(), proof.messages(), address)
                .thenApply(caller -> new Step(begun.end(proof), caller));
    }
}
