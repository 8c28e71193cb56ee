package io.millrace.client.admin;

import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The clients that a broker currently serves but would reject with {@code security: on}.
 *
 * @param since when the broker started tracking clients; null if tracking is off
 * @param forgotten the number of clients omitted because the tracking limit was reached
 */
public record UnreadyClients(@Nullable Instant since, List<Client> clients, long forgotten) {
    public UnreadyClients {
        clients = List.copyOf(clients);
    }

    /** Why the broker would reject a client. */
    public enum Reason {
        /** The client does not use TLS. */
        PLAINTEXT,
        NO_LOGIN,
        /** No ACL rule allows the call. Such calls are already rejected. */
        NO_RULE
    }

    /**
     * A client and its calls.
     *
     * @param clientId the client id that the application sent
     * @param user the user name; empty if the client is not authenticated
     */
    public record Client(String address, String clientId, String user, Reason reason, long calls, Instant last) {}
}
