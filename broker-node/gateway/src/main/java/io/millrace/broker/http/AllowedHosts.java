package io.millrace.broker.http;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The host names under which an API answers other machines if the broker requires no logins.
 *
 * @param setting the key of the setting that lists them
 */
public record AllowedHosts(String setting, List<String> names) {
    /** Returns why the rules of {@link Visitors} refuse a request, or null if they allow it. */
    @Nullable
    String refusal(Visitors.Visit visit, int port) {
        if (Visitors.refusal(visit, port, names) == null) {
            return null;
        }
        return Visitors.refusal(visit, port, List.of("*")) == null
                ? "Authentication is disabled, so other machines, proxies and host names are refused by default. To give"
                        + " access to everyone who can reach this port, add the URL's host name to " + setting + "."
                : "Cross-origin requests and requests without a Host header are not allowed.";
    }
}
