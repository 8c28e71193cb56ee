package io.millrace.cli.context;

import io.millrace.client.TlsConfig;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The connection settings of a cluster.
 *
 * @param bootstrap {@code host:port,host:port}: the brokers to connect to first
 * @param forward whether only these brokers are reachable, and forward requests to other leaders
 * @param tls how connections use TLS; null: they do not
 * @param namespace of all names; empty: that of the user, else the default one
 */
public record Context(
        String bootstrap, boolean forward, @Nullable TlsConfig tls, String namespace) {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]{1,64}");

    /** Returns whether this is a valid name for a context. */
    public static boolean isName(String name) {
        return NAME.matcher(name).matches();
    }
}
