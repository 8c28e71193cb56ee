package io.millrace.broker.start;

import io.millrace.text.Addresses;
import java.util.List;

/** The address at which the operator of a broker opens its console. */
public final class ConsoleUrl {
    private ConsoleUrl() {}

    /** The console of an unsecured broker is by default available only on its machine, so its advertised host is not used. */
    public static String of(String boundHost, String advertisedHost, int port, boolean isSecured) {
        String host = isSecured ? advertisedHost : boundHost;
        if (List.of("0.0.0.0", "::", "[::]").contains(host)) {
            host = "localhost";
        }
        return (isSecured ? "https://" : "http://") + Addresses.format(host, port) + "/";
    }
}
