package io.millrace.kafka.security;

import io.millrace.broker.login.ClientLogins;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** The mechanism PLAIN of RFC 4616: a name, and a password or a token. */
record PlainAttempt(ClientLogins logins, @Nullable InetAddress address) implements Attempt {
    static final String NAME = "PLAIN";

    @Override
    public CompletableFuture<Step> receive(byte[] message) {
        String[] parts = new String(message, StandardCharsets.UTF_8).split("\0", -1);
        if (parts.length != 3 || parts[1].isEmpty()) {
            throw new IllegalArgumentException("the PLAIN message has no user name or no password");
        }
        if (!parts[0].isEmpty() && !parts[0].equals(parts[1])) {
            throw new IllegalArgumentException("the authorization ID differs from the user name");
        }
        return logins.login(parts[1], parts[2], address).thenApply(caller -> new Step(new byte[0], caller));
    }
}
