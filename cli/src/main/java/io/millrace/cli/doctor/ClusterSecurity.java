package io.millrace.cli.doctor;

import io.millrace.cli.cluster.SecurityLevels;
import io.millrace.client.ClusterDescription;
import java.net.InetSocketAddress;
import java.util.Optional;

/** Checks whether all brokers are secured. A cluster that only its own machine reaches may be open. */
final class ClusterSecurity {
    private static final String SUBJECT = "security";

    private ClusterSecurity() {}

    /** Returns nothing if the brokers are too old to report it. */
    static Optional<Finding> look(ClusterDescription cluster) {
        SecurityLevels levels = SecurityLevels.of(cluster);
        if (levels.brokers().isEmpty()) {
            return Optional.empty();
        }
        String found = levels.toString();
        if (levels.isMixed()) {
            return Optional.of(
                    Finding.warning(
                            SUBJECT,
                            found,
                            "Set 'security' to the same value on all brokers, and restart those that differ (docs/operate/security.md)."));
        }
        return Optional.of(
                levels.isSecured() || isLocal(cluster)
                        ? Finding.ok(SUBJECT, found)
                        : Finding.warning(
                                SUBJECT,
                                found + ": every client that reaches the brokers can read and delete everything",
                                "Secure the cluster (docs/operate/security.md), or keep its network closed."));
    }

    private static boolean isLocal(ClusterDescription cluster) {
        return cluster.brokers().stream()
                .map(broker -> new InetSocketAddress(broker.host(), broker.port()).getAddress())
                .allMatch(address -> address != null && address.isLoopbackAddress());
    }
}
