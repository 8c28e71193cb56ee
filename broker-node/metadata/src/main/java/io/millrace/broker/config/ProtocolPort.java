package io.millrace.broker.config;

/**
 * The port for clients of Kafka or of RabbitMQ. One rule holds for both.
 *
 * <p>A port that is set to a number is required: the broker does not start without it. With {@code auto}, an open
 * broker takes the protocol's usual port on loopback, and runs without it if it is in use.
 *
 * @param host the address to listen on; empty: the listener's default
 * @param number -1: there is no port; 0: a free one
 * @param isRequired whether the setting names the port
 */
public record ProtocolPort(String host, int number, boolean isRequired) {
    public static final String LOOPBACK = "127.0.0.1";
    public static final ProtocolPort NONE = new ProtocolPort("", -1, false);

    /** Returns the port that a setting names; -1 is none. */
    static ProtocolPort of(String host, int number) {
        return number < 0 ? NONE : new ProtocolPort(host, number, true);
    }

    /** Returns a protocol's usual port, for programs on the broker's machine. */
    static ProtocolPort usual(int number) {
        return new ProtocolPort(LOOPBACK, number, false);
    }

    /** Whether a broker tries to open this port, for a value of {@code security} that is resolved. */
    public boolean isWanted(Security security) {
        return isRequired || (number >= 0 && !security.isLoginRequired());
    }

    /** Returns the address to listen on. */
    public String hostOr(String standard) {
        return host.isEmpty() ? standard : host;
    }
}
