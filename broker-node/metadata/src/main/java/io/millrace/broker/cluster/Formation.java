package io.millrace.broker.cluster;

import java.util.List;
import java.util.UUID;

/**
 * How a cluster was formed: its id and the first replicas of every shard. One broker decides it once; from then on it
 * is the same on every broker. A broker that has a formation never forms a cluster again. Immutable.
 *
 * @param dataShards of the cluster
 * @param voters the seeds, in the order of their ids
 * @param formats that the cluster has at least. In a new cluster these are the newest that all seeds know
 * @param security what the cluster requires of connections, as far as the broker knows that has this value
 */
public record Formation(UUID clusterId, int dataShards, List<Peer> voters, int formats, SecurityLevel security) {
    public Formation {
        voters = List.copyOf(voters);
    }

    /** Returns the same cluster, which requires this from now on. */
    public Formation requiring(SecurityLevel next) {
        return new Formation(clusterId, dataShards, voters, formats, next);
    }

    /** Whether the broker, with this data directory, is one of the first replicas. */
    public boolean contains(Peer peer) {
        return voters.stream().anyMatch(voter -> voter.isSame(peer));
    }
}
