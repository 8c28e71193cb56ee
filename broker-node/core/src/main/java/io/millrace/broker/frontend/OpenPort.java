package io.millrace.broker.frontend;

import io.millrace.text.Addresses;

/**
 * A port that the broker listens on.
 *
 * @param name as in the ready line: {@code grpc}, {@code kafka-outside}
 * @param host the address that is bound, which need not be the advertised one
 */
public record OpenPort(String name, String host, int number) {
    @Override
    public String toString() {
        return name + " " + Addresses.format(host, number);
    }
}
