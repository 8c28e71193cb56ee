package io.millrace.management;

import com.google.common.net.InetAddresses;
import io.millrace.text.Addresses;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A client's connection at one moment.
 *
 * @param id unique in the cluster
 * @param protocol {@link #GRPC}, {@link #KAFKA} or {@link #AMQP}
 * @param user empty for a client without a login
 * @param clientName the client id, or the AMQP connection name; may be empty
 * @param library the name and version of the client library; may be empty
 * @param peer the client's end
 * @param local the broker's end
 * @param isBlocked whether the broker has stopped accepting its messages
 * @param properties what the client says about itself, such as {@code product} and {@code connection_name}
 * @param channels empty for protocols without channels
 */
public record ClientConnection(
        String id,
        int broker,
        String protocol,
        String namespace,
        String user,
        String clientName,
        String library,
        Address peer,
        Address local,
        boolean isTls,
        long connectedMillis,
        QueueStatistics.Rate receivedBytes,
        QueueStatistics.Rate sentBytes,
        int heartbeatSeconds,
        boolean isBlocked,
        Map<String, String> properties,
        List<Channel> channels) {
    public static final String GRPC = "gRPC";
    public static final String KAFKA = "Kafka";
    public static final String AMQP = "AMQP 0-9-1";

    private static final int MAX_PROPERTIES = 16;
    private static final int MAX_PROPERTY_LENGTH = 256;

    /**
     * @param prefetch of new consumers; 0: unlimited
     * @param globalPrefetch of the whole channel; 0: unlimited
     */
    public record Channel(
            int number,
            int prefetch,
            int globalPrefetch,
            int unacked,
            int unconfirmed,
            boolean isConfirming,
            boolean isTransactional,
            List<Consumer> consumers) {}

    /** @param prefetch 0: unlimited */
    public record Consumer(
            String tag, String queue, boolean isAckRequired, boolean isExclusive, int prefetch, int priority) {}

    /** Returns a copy with the state that only AMQP connections have. */
    public ClientConnection withSession(
            int heartbeatSeconds, boolean isBlocked, Map<String, String> properties, List<Channel> channels) {
        return new ClientConnection(
                id,
                broker,
                protocol,
                namespace,
                user,
                clientName,
                library,
                peer,
                local,
                isTls,
                connectedMillis,
                receivedBytes,
                sentBytes,
                heartbeatSeconds,
                isBlocked,
                properties,
                channels);
    }

    /** Returns both ends, such as {@code 10.0.0.7:50312 -> 10.0.0.1:5672}. */
    public String name() {
        return peer + " -> " + local;
    }

    /** One end of a TCP connection. */
    public record Address(String host, int port) {
        public static Address of(SocketAddress end) {
            InetSocketAddress address = (InetSocketAddress) end;
            return new Address(InetAddresses.toAddrString(address.getAddress()), address.getPort());
        }

        @Override
        public String toString() {
            return Addresses.format(host, port);
        }
    }

    /** Returns the few short texts among a client's properties, which a connection can keep without a quota. */
    public static Map<String, String> retained(Map<String, @Nullable Object> properties) {
        Map<String, String> texts = new TreeMap<>();
        properties.forEach((name, value) -> {
            if (value instanceof String text
                    && name.length() + text.length() <= MAX_PROPERTY_LENGTH
                    && texts.size() < MAX_PROPERTIES) {
                texts.put(name, text);
            }
        });
        return Map.copyOf(texts);
    }
}
