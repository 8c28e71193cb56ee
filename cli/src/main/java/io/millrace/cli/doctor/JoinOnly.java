package io.millrace.cli.doctor;

import io.millrace.client.ClusterDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.management.BrokerDetails;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks whether the seeds could form a second cluster beside the other brokers, if they lost their data directories. */
final class JoinOnly {
    private static final String SEEDS = "cluster.seeds";
    private static final String JOIN_ONLY = "cluster.join-only";

    private JoinOnly() {}

    /** Leaves out the brokers that are unreachable, are too old to have the setting, or do not show it to this user. */
    static Optional<Finding> look(MillraceClient client, ClusterDescription cluster) {
        List<ClusterDescription.Broker> members = cluster.brokers().stream()
                .filter(broker -> !broker.state().equals("removed"))
                .toList();
        List<BrokerDetails> described = new ArrayList<>();
        for (ClusterDescription.Broker member : members) {
            if (member.reachable()) {
                describe(client, member.id()).ifPresent(described::add);
            }
        }
        return judge(members.size(), described);
    }

    private static Optional<BrokerDetails> describe(MillraceClient client, int broker) {
        try {
            return Optional.of(client.admin().describeBroker(broker));
        } catch (MillraceException e) {
            return Optional.empty();
        }
    }

    /** If all members are seeds, no data is left when all of them are empty, so the setting is not needed. */
    static Optional<Finding> judge(int members, List<BrokerDetails> brokers) {
        List<String> exposed = brokers.stream()
                .filter(broker -> value(broker, JOIN_ONLY).equalsIgnoreCase("false"))
                .filter(broker -> !hasContacts(broker))
                .filter(broker -> seeds(broker) > 0 && seeds(broker) < members)
                .map(broker -> String.valueOf(broker.id()))
                .toList();
        if (exposed.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(Finding.warning(
                "seeds",
                "the cluster has more brokers than seeds, and " + JOIN_ONLY + " is not set on "
                        + (exposed.size() == 1 ? "broker " : "brokers ") + String.join(", ", exposed)
                        + ": seeds that lose their disks could form a second cluster",
                "Set " + JOIN_ONLY + " to true on all brokers. It applies from their next start (see"
                        + " docs/operate/cluster.md)."));
    }

    /** Even an empty list counts, because the Helm chart computes it at each start. */
    private static boolean hasContacts(BrokerDetails broker) {
        return broker.settings().stream()
                .anyMatch(setting -> setting.key().equals("cluster.contacts")
                        && !setting.source().equals("default"));
    }

    private static long seeds(BrokerDetails broker) {
        return Stream.of(value(broker, SEEDS).split(",", -1))
                .filter(seed -> !seed.isBlank())
                .count();
    }

    private static String value(BrokerDetails broker, String key) {
        return broker.settings().stream()
                .filter(setting -> setting.key().equals(key))
                .map(setting -> setting.value().strip())
                .findFirst()
                .orElse("");
    }
}
