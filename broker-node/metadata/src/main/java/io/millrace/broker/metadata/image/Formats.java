package io.millrace.broker.metadata.image;

import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;

/**
 * The version number of all formats that one build writes and another one reads. These are entries of the logs, rows
 * and files, and commands between brokers. A release that changes any of them adds a number. It reads both formats. It
 * writes the new one only where {@link ClusterImage#formats} allows it, which is so once the upgrade is finalised.
 * Until then the previous release can be installed again.
 */
public final class Formats {
    public static final int FIRST = 1;

    /** Adds the commands and rows that Kafka's protocol, users and rules need. */
    public static final int SECOND = 2;

    /** Adds commands and fields for queues, groups, topic settings and access control. */
    public static final int THIRD = 3;

    /** Adds commands and fields for backups and mirrors. */
    public static final int FOURTH = 4;

    /** A broker raises older formats to these before it serves clients. */
    public static final int OLDEST = 4;

    /** The newest number that this build knows. */
    public static final int NEWEST = 5;

    /** A change of what is stored, with the first formats that have it. Writers check it with {@link ClusterImage#has}. */
    public enum Capability {
        /** A partition stores how late its records are, and the highest timestamp that it has deleted. */
        TIME_ORDER(5),

        /** The metadata commands that release 0.2 added, for users, namespaces, exchanges and declared queues. */
        COMMANDS_OF_0_2(2),

        /** The metadata commands and names that release 0.3 added, such as those for quotas, backups and mirrors. */
        COMMANDS_OF_0_3(3),

        /** The restrictions of a user stay after its deletion. */
        DELETED_USERS(3),

        /** Each cluster assigns producer ids from a range of its own. */
        PRODUCER_ID_RANGES(3),

        /** A new topic records which topic it is colocated with. */
        AFFINITIES(3),

        /** The metadata commands and names that release 0.4 added, such as those for policies and draining queues. */
        COMMANDS_OF_0_4(4),

        /** A topic takes no policies after the removal of its AMQP queue. */
        POLICY_EXEMPTIONS(4),

        /** When a topic becomes a mirror, the queues of its share groups become copies. */
        COPIED_SHARE_GROUPS(4),

        /** A restore records which objects of the cluster's own repository it uses. */
        RESTORED_OWN_OBJECTS(4);

        private final int formats;

        Capability(int formats) {
            this.formats = formats;
        }

        /** Returns the first formats that have this capability. */
        public int formats() {
            return formats;
        }
    }

    private Formats() {}

    /**
     * Checks that the cluster writes the formats that an operation needs.
     *
     * @param operation begins the message, such as "Adding partitions"
     * @throws io.millrace.error.FaultException UNSUPPORTED_VERSION; SHARD_UNAVAILABLE while the formats are unknown, as after a start
     */
    public static void require(int needed, ClusterImage image, String operation) {
        // The first broker registers after the formats of a new cluster are set.
        if (image.formats() < needed && image.brokers().isEmpty()) {
            throw Faults.unavailable("cluster", "This broker does not have the cluster's metadata yet. Try again.");
        }
        if (image.formats() < needed) {
            throw Faults.failed(
                    ErrorCode.UNSUPPORTED_VERSION,
                    "cluster/" + image.clusterId(),
                    operation + " needs formats " + needed + ", but the cluster still uses formats "
                            + image.formats() + ". After upgrading all brokers, run: millrace cluster"
                            + " finalize");
        }
    }
}
