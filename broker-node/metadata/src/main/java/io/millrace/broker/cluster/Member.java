package io.millrace.broker.cluster;

import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * A broker as it describes itself to other brokers. Immutable.
 *
 * @param wantedCluster from its configuration; null: any cluster
 * @param seeds its list of seeds
 * @param dataShards that each seed adds to a new cluster
 * @param formats the newest that it knows
 * @param security what a new cluster should require; null: the broker needs a certificate first
 * @param formed the cluster that it is a member of; null: it is in none yet
 * @param hasData whether it has the data of a standalone broker; {@code wantedCluster} and {@code dataShards} then
 *     describe that data
 * @param objection why it does not agree to form a cluster, as a phrase that follows its name, or null if it agrees
 * @param areShardsAutomatic whether {@code dataShards} follows from its machine, and not from a setting
 * @param hasInitMarker whether {@code cluster init} has marked its data directory
 */
public record Member(
        Peer peer,
        @Nullable UUID wantedCluster,
        List<Address> seeds,
        int dataShards,
        int formats,
        @Nullable SecurityLevel security,
        @Nullable Formation formed,
        boolean hasData,
        @Nullable String objection,
        boolean areShardsAutomatic,
        boolean hasInitMarker) {
    public Member {
        seeds = List.copyOf(seeds);
    }

    /** Creates a broker that has no objection to forming a cluster. */
    public Member(
            Peer peer,
            @Nullable UUID wantedCluster,
            List<Address> seeds,
            int dataShards,
            int formats,
            @Nullable SecurityLevel security,
            @Nullable Formation formed,
            boolean hasData) {
        this(peer, wantedCluster, seeds, dataShards, formats, security, formed, hasData, null, false, false);
    }

    public Member withObjection(@Nullable String next) {
        return new Member(
                peer,
                wantedCluster,
                seeds,
                dataShards,
                formats,
                security,
                formed,
                hasData,
                next,
                areShardsAutomatic,
                hasInitMarker);
    }

    public Member withAutomaticShards(boolean next) {
        return new Member(
                peer,
                wantedCluster,
                seeds,
                dataShards,
                formats,
                security,
                formed,
                hasData,
                objection,
                next,
                hasInitMarker);
    }

    public Member withInitMarker(boolean next) {
        return new Member(
                peer,
                wantedCluster,
                seeds,
                dataShards,
                formats,
                security,
                formed,
                hasData,
                objection,
                areShardsAutomatic,
                next);
    }

    public Member formed(Formation formation) {
        return new Member(peer, wantedCluster, seeds, dataShards, formats, security, formation, false);
    }
}
