package io.millrace.client.transport;

import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Settings of the connections.
 *
 * @param userAgent names the application in the brokers' logs
 * @param forward whether brokers must forward requests for shards that another broker leads
 * @param token returns the newest token, which proves the client's user; empty: the client has no login
 * @param tls null: the connections are not encrypted
 * @param namespace of all calls; empty: the brokers choose it
 * @param renewalWait how long streams wait for new credentials after the present ones have expired
 */
public record ConnectionSettings(
        String userAgent,
        Duration connectTimeout,
        boolean forward,
        Supplier<String> token,
        @Nullable TlsFiles tls,
        String namespace,
        Duration renewalWait) {
    /** Returns the name of the application only: the token is a secret. */
    @Override
    public String toString() {
        return "ConnectionSettings[userAgent=" + userAgent + "]";
    }
}
