package io.millrace.client.transport;

import io.millrace.text.Addresses;
import java.util.Arrays;
import java.util.List;

/** Host and port of a broker. */
public record BrokerAddress(String host, int port) {

    public BrokerAddress {
        if (host.isEmpty()) {
            throw new IllegalArgumentException("host must not be empty");
        }
        if (port < 1 || port > 65535) {
            throw new IllegalArgumentException("port must be between 1 and 65535, not " + port);
        }
    }

    /** Parses {@code host:port}; an IPv6 address must be in brackets. */
    public static BrokerAddress parse(String text) {
        int scheme = text.indexOf("://");
        if (scheme >= 0) {
            throw new IllegalArgumentException(
                    "a broker address must be host:port; remove \"" + text.substring(0, scheme + 3) + "\"");
        }
        int colon = text.lastIndexOf(':');
        if (colon < 1) {
            throw new IllegalArgumentException("a broker address must be host:port, not \"" + text + "\"");
        }
        String host = text.substring(0, colon);
        if (host.startsWith("[") && host.endsWith("]")) {
            host = host.substring(1, host.length() - 1);
        } else if (host.indexOf(':') >= 0) {
            throw new IllegalArgumentException("an IPv6 address must be enclosed in brackets: [" + host + "]:port");
        }
        try {
            return new BrokerAddress(host, Integer.parseInt(text.substring(colon + 1)));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("the port in \"" + text + "\" is not a number", e);
        }
    }

    /** Parses {@code host:port,host:port}, with at least one address. */
    public static List<BrokerAddress> parseList(String text) {
        List<BrokerAddress> addresses = Arrays.stream(text.split(","))
                .filter(each -> !each.isBlank())
                .map(each -> parse(each.trim()))
                .toList();
        if (addresses.isEmpty()) {
            throw new IllegalArgumentException("bootstrap must list at least one broker, as host:port,host:port");
        }
        return addresses;
    }

    @Override
    public String toString() {
        return Addresses.format(host, port);
    }
}
