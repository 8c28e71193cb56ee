package io.millrace.text;

/** Prints network addresses in the form that every client accepts. */
public final class Addresses {
    private Addresses() {}

    /** Returns {@code host:port}, with an IPv6 address in brackets. */
    public static String format(String host, int port) {
        String bare = withoutBrackets(host);
        return (bare.contains(":") ? "[" + bare + "]" : bare) + ":" + port;
    }

    /** Returns a host without the brackets that enclose an IPv6 address before a port. */
    public static String withoutBrackets(String host) {
        return host.startsWith("[") && host.endsWith("]") ? host.substring(1, host.length() - 1) : host;
    }
}
