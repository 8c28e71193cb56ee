package io.millrace.broker.ops;

import java.net.InetAddress;
import java.util.Collection;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides who may read the metrics over a loopback connection. A web page can make its own host name resolve to
 * 127.0.0.1 (DNS rebinding). Its visitor's browser then treats the broker as a part of that page, but the request still
 * names the page's host. Such a name has a dot, and is neither an address nor a name of this machine. Immutable.
 */
public final class MetricsVisitors {
    private final Set<String> ownNames = new TreeSet<>();

    /** @param ownNames of this machine, as other machines know it */
    public MetricsVisitors(Collection<String> ownNames) {
        ownNames.forEach(name -> this.ownNames.add(name.toLowerCase(Locale.ROOT)));
    }

    /** Returns why the caller may not read, and what to do; null: it may read. */
    @Nullable
    String refusal(InetAddress caller, @Nullable String host) {
        if (!caller.isLoopbackAddress() || host == null) {
            return null;
        }
        String name = host.replaceFirst(":[0-9]*$", "").toLowerCase(Locale.ROOT);
        boolean isAddress = name.startsWith("[") || name.matches("[0-9.]+");
        boolean isPlain = !name.contains(".") || name.endsWith(".localhost");
        return isAddress || isPlain || ownNames.contains(name)
                ? null
                : "Metrics are not served for this host name on the loopback interface, to protect against DNS"
                        + " rebinding. Use http://localhost, or the name or address of this machine. A local proxy must"
                        + " set the Host header to localhost.\n";
    }
}
