package io.millrace.kafka.security;

import io.millrace.broker.login.ClientLogins;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The mechanism OAUTHBEARER of RFC 7628: a token of Millrace, or one of an identity provider. */
record BearerAttempt(ClientLogins logins, @Nullable InetAddress address) implements Attempt {
    static final String NAME = "OAUTHBEARER";

    private static final String SEPARATOR = "\u0001";
    private static final String TOKEN = "auth=Bearer ";

    @Override
    public CompletableFuture<Step> receive(byte[] message) {
        // The user is that of the token, whatever name the header contains.
        String token = Arrays.stream(new String(message, StandardCharsets.UTF_8).split(SEPARATOR, -1))
                .filter(part -> part.regionMatches(true, 0, TOKEN, 0, TOKEN.length()))
                .map(part -> part.substring(TOKEN.length()))
                .findFirst()
                .orElseThrow(() -> new IllegalArgumentException("the OAUTHBEARER message contains no token"));
        return logins.login(token, address).thenApply(caller -> new Step(new byte[0], caller));
    }

    @Override
    public boolean isRenewable() {
        return true;
    }
}
