package io.millrace.broker.cluster;

import io.millrace.text.Addresses;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;

/**
 * A host and a port, written {@code host:port}. An IPv6 address is enclosed in brackets. Pure.
 *
 * @param host in lower case, without brackets
 */
public record Address(String host, int port) {
    public Address {
        host = host.toLowerCase(Locale.ROOT);
        if (host.isBlank() || port < 1 || port > 65_535) {
            throw new IllegalArgumentException("'" + Addresses.format(host, port) + "' is not host:port");
        }
    }

    /** @throws IllegalArgumentException where the text is not {@code host:port}, with a message for the operator */
    public static Address parse(String text) {
        String stripped = text.strip();
        int colon = stripped.lastIndexOf(':');
        if (colon <= 0) {
            throw new IllegalArgumentException("'" + stripped + "' is not host:port, such as 10.0.0.1:7072");
        }
        String host = stripped.substring(0, colon);
        boolean isBracketed = host.startsWith("[") && host.endsWith("]");
        if (!isBracketed && host.contains(":")) {
            throw new IllegalArgumentException(
                    "'" + stripped + "': an IPv6 address must be in brackets, such as [::1]:7072");
        }
        try {
            return new Address(
                    isBracketed ? host.substring(1, host.length() - 1) : host,
                    Integer.parseInt(stripped.substring(colon + 1)));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("'" + stripped + "' is not host:port, such as 10.0.0.1:7072", e);
        }
    }

    /** Parses a comma-separated list; an empty text gives an empty list. */
    public static List<Address> parseList(String text) {
        return Arrays.stream(text.split(",", -1))
                .filter(one -> !one.isBlank())
                .map(Address::parse)
                .toList();
    }

    @Override
    public String toString() {
        return Addresses.format(host, port);
    }
}
