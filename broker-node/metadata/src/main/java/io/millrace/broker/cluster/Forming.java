package io.millrace.broker.cluster;

import io.millrace.broker.metadata.image.Formats;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides the next step of a broker with a new data directory, from one round of answers of the seeds. Pure.
 *
 * <p>When all seeds of a new cluster are new and agree, only the seed with the lowest id forms the cluster. It stores
 * its decision on disk before it sends it to any other broker. The other brokers adopt the decision from any broker
 * that has it. So there is exactly one decision, however brokers stop and restart: no other broker can make one, and
 * the deciding broker makes none once one is stored. If that broker loses its disk later, it finds that the other
 * brokers are members of a cluster, and joins them.
 *
 * <p>That all seeds are new does not prove that no cluster exists: they may have lost their disks. So a cluster is formed
 * only if the operator has marked a seed with {@code cluster init}, and none of its voters objects; see {@link Rejoining}
 * and {@link Contacts}.
 *
 * <p>If one seed has the data of a standalone broker, that seed decides instead, and needs no marker. It is the only
 * voter, and the others join.
 */
public final class Forming {
    /** Permitted numbers of voters of a new cluster. */
    private static final Set<Integer> SIZES = Set.of(1, 3, 5);

    private Forming() {}

    /** The answer of a seed. */
    public sealed interface Answer {
        record Told(Member member) implements Answer {}

        /** The seed answered and refuses this broker. */
        record Refused(Fault fault) implements Answer {}

        /** The seed did not answer, or no process listens at its address. */
        record Silent(String why) implements Answer {}
    }

    /** The next step. */
    public sealed interface Decision {
        /**
         * Ask again after a pause.
         *
         * @param why for the log
         * @param needsInit whether no seed that has responded is marked, so that a new cluster waits for the operator
         */
        record Wait(String why, boolean needsInit) implements Decision {
            public Wait(String why) {
                this(why, false);
            }
        }

        /** Store the formation on disk, then start as one of its voters. */
        record Form(Formation formation) implements Decision {}

        /** Store the formation on disk, then register as a further broker of that cluster. */
        record Join(Formation formation) implements Decision {}

        /** Do not start. */
        record Refuse(Fault fault) implements Decision {}
    }

    /**
     * @param self a broker that is in no cluster yet
     * @param answers one for each seed, and for each contact that belongs to a cluster
     * @param newCluster the id of a cluster that this broker may form
     */
    public static Decision decide(Member self, Map<Address, Answer> answers, UUID newCluster) {
        Map<Address, Member> told = new TreeMap<>(java.util.Comparator.comparing(Address::toString));
        List<Address> silent = new ArrayList<>();
        for (Map.Entry<Address, Answer> one : answers.entrySet()) {
            if (one.getValue() instanceof Answer.Refused refused) {
                return new Decision.Refuse(refused.fault());
            } else if (one.getValue() instanceof Answer.Told heard) {
                told.put(one.getKey(), heard.member());
            } else {
                silent.add(one.getKey());
            }
        }
        Fault fault = otherData(self, told);
        if (fault == null) {
            fault = contradiction(self, told);
        }
        if (fault != null) {
            return new Decision.Refuse(fault);
        }
        for (Member member : told.values()) {
            if (member.formats() < Formats.OLDEST) {
                return new Decision.Refuse(UnsupportedRelease.fault(member.peer()));
            }
        }
        for (Member member : told.values()) {
            Formation formation = member.formed();
            if (formation != null) {
                return adopt(self, formation);
            }
        }
        if (!silent.isEmpty()) {
            return new Decision.Wait(
                    "waiting for seeds "
                            + silent.stream().map(Address::toString).sorted().collect(Collectors.joining(", ")) + " ("
                            + told.size() + " of " + answers.size() + " responded)",
                    needsInit(told));
        }
        return allNew(self, told, newCluster);
    }

    private static boolean needsInit(Map<Address, Member> told) {
        return told.values().stream().noneMatch(member -> member.hasInitMarker() || member.hasData());
    }

    /** Returns how a broker enters a cluster that another one has formed. */
    static Decision adopt(Member self, Formation formation) {
        return formation.contains(self.peer()) ? new Decision.Form(formation) : new Decision.Join(formation);
    }

    /** Refuses standalone data beside any other data, even with the same cluster id: one of them may be a backup. */
    private static @Nullable Fault otherData(Member self, Map<Address, Member> told) {
        for (Map.Entry<Address, Member> one : told.entrySet()) {
            Member other = one.getValue();
            if (self.hasData() && !other.peer().isSame(self.peer()) && (other.hasData() || other.formed() != null)) {
                return Fault.of(
                        ErrorCode.WRONG_CLUSTER,
                        "seed/" + one.getKey(),
                        "This broker has the data of a standalone broker, but the seed has data too, and the two cannot"
                                + " be merged. Remove cluster.seeds, or list only this broker and brokers with empty directories.");
            }
        }
        return null;
    }

    private static @Nullable Fault contradiction(Member self, Map<Address, Member> told) {
        UUID cluster = self.wantedCluster();
        Map<Integer, Address> seen = new HashMap<>();
        for (Map.Entry<Address, Member> one : told.entrySet()) {
            Member member = one.getValue();
            Formation formation = member.formed();
            UUID theirs = formation != null ? formation.clusterId() : member.wantedCluster();
            if (theirs != null && cluster != null && !theirs.equals(cluster)) {
                return Fault.of(
                        ErrorCode.WRONG_CLUSTER,
                        "seed/" + one.getKey(),
                        "The seed belongs to cluster " + theirs
                                + ", but this broker or another seed belongs to cluster " + cluster
                                + ". Correct cluster.seeds or cluster.id.");
            }
            cluster = theirs == null ? cluster : theirs;
            if (member.peer().broker() == self.peer().broker() && !member.peer().isSame(self.peer())) {
                return Fault.of(
                        ErrorCode.BROKER_ID_IN_USE,
                        "broker/" + self.peer().broker(),
                        "The seed " + one.getKey() + " also runs as broker "
                                + self.peer().broker()
                                + ", with a different data directory. Give each broker a unique cluster.broker-id.");
            }
            Address before = seen.putIfAbsent(member.peer().broker(), one.getKey());
            if (before != null) {
                return Fault.of(
                        ErrorCode.BROKER_ID_IN_USE,
                        "broker/" + member.peer().broker(),
                        "The seeds " + before + " and " + one.getKey() + " are both broker "
                                + member.peer().broker()
                                + ". List each broker only once in cluster.seeds, and give each a unique cluster.broker-id.");
            }
        }
        return null;
    }

    private static Decision allNew(Member self, Map<Address, Member> told, UUID newCluster) {
        if (told.values().stream().noneMatch(member -> member.peer().isSame(self.peer()))) {
            return self.hasData()
                    ? new Decision.Refuse(
                            Fault.of(
                                    ErrorCode.WRONG_CLUSTER,
                                    "cluster.seeds",
                                    "This broker has the data of a standalone broker, so it must be a seed. Add it to cluster.seeds on all brokers."))
                    : new Decision.Wait("waiting for the seeds to form a cluster; this broker is not a seed");
        }
        boolean hasData = told.values().stream().anyMatch(Member::hasData);
        List<Member> founders = told.values().stream()
                .filter(member -> member.hasData() || !hasData)
                .sorted(java.util.Comparator.comparingInt(
                        member -> member.peer().broker()))
                .toList();
        for (Member founder : founders) {
            if (founder.objection() != null) {
                return new Decision.Wait(
                        "not forming a cluster while broker " + founder.peer().broker() + " " + founder.objection());
            }
        }
        if (needsInit(told)) {
            return new Decision.Wait("all seeds have empty data directories", true);
        }
        if (!SIZES.contains(told.size())) {
            return new Decision.Refuse(Fault.of(
                    ErrorCode.INVALID_CONFIG,
                    "cluster.seeds",
                    "A new cluster requires 1, 3 or 5 seeds, not " + told.size()
                            + ": an even number of brokers tolerates no more failures than the next lower odd number. More"
                            + " brokers can join later."));
        }
        Set<Address> ours = new HashSet<>(self.seeds());
        for (Map.Entry<Address, Member> one : told.entrySet()) {
            if (!ours.equals(new HashSet<>(one.getValue().seeds()))) {
                return new Decision.Wait("seed " + one.getKey() + " has a different seed list ("
                        + text(one.getValue().seeds()) + ") than this broker (" + text(self.seeds())
                        + "); set cluster.seeds to the same value on all brokers and restart them");
            }
        }
        SecurityLevel security = told.values().iterator().next().security();
        if (security == null || told.values().stream().anyMatch(member -> member.security() != security)) {
            return new Decision.Refuse(disagreement(told.values()));
        }
        int formats = told.values().stream().mapToInt(Member::formats).min().orElseThrow();
        if (self.hasData() && formats < self.formats()) {
            return new Decision.Wait("a seed runs an earlier release; install the same release on all brokers");
        }
        List<Peer> voters = founders.stream().map(Member::peer).toList();
        Peer decider = voters.get(0);
        if (!decider.isSame(self.peer())) {
            return new Decision.Wait("waiting for broker " + decider.broker() + " (" + decider.address()
                    + ") to form the cluster; all " + told.size() + " seeds responded");
        }
        UUID wanted = told.values().stream()
                .map(Member::wantedCluster)
                .filter(java.util.Objects::nonNull)
                .findFirst()
                .orElse(null);
        return new Decision.Form(new Formation(
                wanted == null ? newCluster : wanted,
                Math.multiplyExact(shardsPerBroker(founders), voters.size()),
                voters,
                hasData ? Formats.OLDEST : formats, // Growing must not finalize an upgrade.
                security));
    }

    /** The first explicit setting applies. Without one the smallest machine decides, because all get an equal share. */
    private static int shardsPerBroker(List<Member> founders) {
        return founders.stream()
                .filter(founder -> !founder.areShardsAutomatic())
                .mapToInt(Member::dataShards)
                .findFirst()
                .orElseGet(() ->
                        founders.stream().mapToInt(Member::dataShards).min().orElseThrow());
    }

    private static Fault disagreement(Collection<Member> seeds) {
        List<Peer> uncertified = seeds.stream()
                .filter(member -> member.security() == null)
                .map(Member::peer)
                .sorted(java.util.Comparator.comparingInt(Peer::broker))
                .toList();
        if (!uncertified.isEmpty()) {
            return Fault.of(
                    ErrorCode.INVALID_CONFIG,
                    "security",
                    "A new cluster that is reachable from other machines is secured by default, so its brokers need"
                            + " certificates. Create them once, then restart the brokers:"
                            + CertificateAdvice.of(uncertified)
                            + "To run without authentication and allow access to everyone on the network, set security to off"
                            + " on each broker instead.");
        }
        return Fault.of(
                ErrorCode.INVALID_CONFIG,
                "security",
                "Brokers "
                        + seeds.stream()
                                .filter(member -> member.security() == SecurityLevel.OPEN)
                                .map(member -> String.valueOf(member.peer().broker()))
                                .sorted()
                                .collect(Collectors.joining(", "))
                        + " are starting an unsecured cluster, but the other seeds are starting a secured one. Set"
                        + " security to the same value on each broker, and run the same release.");
    }

    private static String text(List<Address> seeds) {
        return seeds.stream().map(Address::toString).collect(Collectors.joining(","));
    }
}
