package io.millrace.cli.doctor;

import io.millrace.cli.command.PortCheck;
import io.millrace.client.admin.ClusterDescription;
import io.millrace.client.transport.BrokerAddress;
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
        return PortCheck.failure(BrokerAddress.parse(address), patience)
                .map(reason -> Finding.warning(
                        "kafka",
                        found + ", which is not reachable from this machine: " + reason,
                        "If Kafka clients run on this machine, open the port or correct the broker's"
                                + " kafka.advertised-host and kafka.advertised-port. For clients in another network, set"
                                + " kafka.outside-port."))
                .orElseGet(() -> Finding.ok("kafka", found + ", which accepts connections"));
    }
}
