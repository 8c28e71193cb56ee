package io.millrace.cli.doctor;

import io.millrace.client.admin.ClusterDescription;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Checks from this machine the addresses that clients of Apache Kafka are told. */
final class KafkaAddresses {
    private KafkaAddresses() {}

    static List<Finding> look(ClusterDescription cluster, Duration patience) {
        List<Finding> findings = new ArrayList<>();
        for (ClusterDescription.Broker broker : cluster.brokers()) {
            if (!broker.state().equals("removed")) {
                broker.kafka().forEach(address -> findings.add(look(broker.id(), address, patience)));
            }
        }
        return findings;
    }

    static Finding look(int broker, String address, Duration patience) {
        String found = "broker " + broker + " advertises the Kafka address " + address;
        int colon = address.lastIndexOf(':');
        InetSocketAddress target =
                new InetSocketAddress(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
        try (Socket socket = new Socket()) {
            if (target.isUnresolved()) {
                throw new UnknownHostException("no such host");
            }
            socket.connect(target, Math.toIntExact(patience.toMillis()));
            return Finding.ok("kafka", found + ", which accepts connections");
        } catch (IOException e) {
            return Finding.warning(
                    "kafka",
                    found + ", which is not reachable from this machine: " + e.getMessage(),
                    "If Kafka clients run on this machine, open the port or correct the broker's"
                            + " kafka.advertised-host and kafka.advertised-port. For clients in another network, set"
                            + " kafka.outside-port.");
        }
    }
}
