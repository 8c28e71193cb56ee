package io.millrace.broker.config;

import java.net.InetAddress;
import java.net.UnknownHostException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The host that clients and other brokers are given to connect to. A broker can listen on an address that means "all
 * addresses of this machine". A caller that connects to that address would reach its own machine.
 */
public final class ContactHost {
    private static final Logger LOG = LoggerFactory.getLogger(ContactHost.class);

    private ContactHost() {}

    /** Returns the name of this machine. */
    interface Machine {
        /** @throws UnknownHostException the machine has no name that it can resolve itself */
        String name() throws UnknownHostException;
    }

    /**
     * Returns the host that clients or other brokers connect to.
     *
     * @param advertised value of the setting; empty: not set
     * @param bound the address that the broker listens on
     */
    public static String of(Setting<String> setting, String advertised, String bound) {
        return of(setting, advertised, bound, () -> InetAddress.getLocalHost().getHostName());
    }

    static String of(Setting<String> setting, String advertised, String bound, Machine machine) {
        if (!advertised.isEmpty()) {
            return advertised;
        }
        if (!isEveryAddress(bound)) {
            return bound;
        }
        String name = nameOf(machine);
        if (name == null) {
            LOG.warn(
                    "The broker listens on all addresses ({}), but this machine cannot resolve its own host name, so"
                            + " only local clients can connect. Set {} to a name that other machines can resolve.",
                    bound,
                    setting.key());
            return "localhost";
        }
        return name;
    }

    /** Returns whether a broker listens on loopback only: no other machine reaches it. */
    public static boolean isLocal(BrokerConfig config) {
        return isLoopback(config.listen().host())
                && (config.peers().isStandalone() || isLoopback(config.peers().host()))
                && isLoopback(config.kafka().port().hostOr(ProtocolPort.LOOPBACK))
                && isLoopback(config.schemaRegistry().hostOr(ProtocolPort.LOOPBACK))
                && isLoopback(config.amqp().port().hostOr(ProtocolPort.LOOPBACK))
                && isLoopback(config.amqp().managementPort().hostOr(ProtocolPort.LOOPBACK));
    }

    /** Returns whether only this machine reaches a port on this address. */
    public static boolean isLoopback(String host) {
        try {
            return InetAddress.getByName(host).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }

    private static boolean isEveryAddress(String host) {
        try {
            return InetAddress.getByName(host).isAnyLocalAddress();
        } catch (UnknownHostException e) {
            return false; // listening there fails, with its own message
        }
    }

    private static @Nullable String nameOf(Machine machine) {
        try {
            return machine.name();
        } catch (UnknownHostException e) {
            return null;
        }
    }
}
