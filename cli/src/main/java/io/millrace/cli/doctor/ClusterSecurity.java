package io.millrace.cli.doctor;

import io.millrace.cli.cluster.SecurityLevels;
import io.millrace.client.admin.ClusterDescription;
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
            return Optional.of(Finding.warning(
                    SUBJECT,
                    found,
                    "Set 'security' to the same value on all brokers, and restart the changed brokers (see"
                            + " docs/operate/security.md)."));
        }
        return Optional.of(
                levels.isSecured() || isLocal(cluster)
                        ? Finding.ok(SUBJECT, found)
                        : Finding.warning(
                                SUBJECT,
                                found + ": any client that can reach the brokers can read and delete all data",
                                "Enable security (see docs/operate/security.md), or restrict network access to the cluster."));
    }

    private static boolean isLocal(ClusterDescription cluster) {
        return cluster.brokers().stream()
                .map(broker -> new InetSocketAddress(broker.host(), broker.port()).getAddress())
                .allMatch(address -> address != null && address.isLoopbackAddress());
    }
}
