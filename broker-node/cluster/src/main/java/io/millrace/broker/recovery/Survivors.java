package io.millrace.broker.recovery;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.ImageParts;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.MetadataPart;
import io.millrace.internal.v1.RecoveryInput;
import io.millrace.internal.v1.SurvivingReplica;
import io.millrace.internal.v1.SurvivingReplica.Voter;
import io.millrace.internal.v1.SurvivorReport;
import io.millrace.protocol.Faults;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The reports of the surviving brokers, and what follows from them for each Raft group. Immutable and pure. A request that
 * cannot be carried out fails with INVALID_CONFIG.
 */
final class Survivors {
    /** The order of Raft's elections. Of equal logs, the least damaged one comes last, and then that of the lowest broker ID. */
    private static final Comparator<Replica> BY_LOG = Comparator.<Replica>comparingLong(
                    one -> one.state().getLastTerm())
            .thenComparingLong(one -> one.state().getLastIndex())
            .thenComparing(Replica::isSound)
            .thenComparingLong(one -> -one.state().getDamagedRanges())
            .thenComparingInt(one -> -one.broker());

    private final SortedMap<Integer, SurvivorReport> reports = new TreeMap<>();
    private final SortedMap<Integer, List<Replica>> replicas = new TreeMap<>();
    private final Set<Integer> lost;
    private final ClusterImage image;

    record Replica(int broker, SurvivingReplica state) {
        boolean isSound() {
            return state.getHasState() && state.getDamage().isEmpty();
        }

        Voter voter() {
            return Voter.newBuilder()
                    .setBroker(broker)
                    .setIncarnation(state.getIncarnation())
                    .build();
        }

        Stream<Voter> members() {
            return Stream.concat(state.getVotersList().stream(), state.getPreviousVotersList().stream());
        }
    }

    Survivors(RecoveryInput input) {
        lost = Set.copyOf(input.getLostBrokersList());
        for (SurvivorReport report : input.getReportsList()) {
            int broker = report.getBroker();
            if (!report.getClusterId().equals(input.getReports(0).getClusterId())) {
                throw refused("The reports belong to different clusters. Use only those of this cluster's brokers.");
            }
            if (reports.put(broker, report) != null) {
                throw refused("There are two reports of broker " + broker + ". Pass only one of them with --with.");
            }
            if (lost.contains(broker)) {
                throw refused("Broker " + broker
                        + " is listed in --lost, but its directory or report is used. Correct --lost.");
            }
            report.getReplicasList()
                    .forEach(one -> replicas.computeIfAbsent(one.getShard(), any -> new ArrayList<>())
                            .add(new Replica(broker, one)));
        }
        image = newestImage();
        for (int broker : lost) {
            if (!image.brokers().containsKey(broker)
                    && all().flatMap(Replica::members).noneMatch(voter -> voter.getBroker() == broker)) {
                throw refused("The cluster has no broker " + broker + "; its brokers are "
                        + list(image.brokers().keySet()) + ". Correct --lost.");
            }
        }
    }

    private ClusterImage newestImage() {
        Replica newest = newest(ShardEntry.METADATA_SHARD);
        ClusterImage found = null;
        if (newest != null) {
            ImageParts parts = new ImageParts();
            for (MetadataPart part :
                    Objects.requireNonNull(reports.get(newest.broker())).getMetadataList()) {
                found = parts.add(part);
            }
        }
        if (found == null || found.clusterId() == null) {
            throw refused(
                    "The recovery needs a readable replica of the metadata. Pass the report of a broker that has one"
                            + " with --with. If none is left, restore a backup, or save the records with `millrace inspect --export`."
                            + damageOf(List.of(ShardEntry.METADATA_SHARD)));
        }
        return found;
    }

    static FaultException refused(String message) {
        return Faults.failed(ErrorCode.INVALID_CONFIG, "", message);
    }

    static String list(Collection<Integer> numbers) {
        return numbers.stream().sorted().map(String::valueOf).collect(Collectors.joining(", "));
    }

    /** Returns the newest surviving metadata. */
    ClusterImage image() {
        return image;
    }

    Set<Integer> lost() {
        return lost;
    }

    Set<Integer> brokers() {
        return reports.keySet();
    }

    /** Returns the shards of which a survivor has files. */
    Set<Integer> shards() {
        return replicas.keySet();
    }

    Stream<Replica> all() {
        return replicas.values().stream().flatMap(List::stream);
    }

    List<Replica> of(int shard) {
        return replicas.getOrDefault(shard, List.of());
    }

    /** Returns a line for each damaged replica of these shards. Each begins with a line break. */
    String damageOf(List<Integer> shards) {
        return shards.stream()
                .flatMap(shard -> of(shard).stream())
                .filter(one -> !one.state().getDamage().isEmpty())
                .map(one -> "\n  Shard " + one.state().getShard() + " on broker " + one.broker() + ": "
                        + one.state().getDamage())
                .collect(Collectors.joining());
    }

    /** Returns the replica with the newest log; null if none has any state. */
    @Nullable
    Replica newest(int shard) {
        return of(shard).stream()
                .filter(one -> one.state().getHasState())
                .max(BY_LOG)
                .orElse(null);
    }

    /** Returns the brokers that are neither lost nor removed, and may have a replica of the shard. */
    Set<Integer> holders(int shard) {
        ShardEntry entry = image.shards().get(shard);
        Set<Integer> holders = new TreeSet<>(entry == null ? List.of() : entry.replicas());
        List<Voter> members = of(shard).stream().flatMap(Replica::members).toList();
        members.stream().filter(this::isGone).forEach(voter -> holders.remove(voter.getBroker()));
        members.stream().filter(voter -> !isGone(voter)).forEach(voter -> holders.add(voter.getBroker()));
        holders.removeAll(lost);
        return holders;
    }

    private boolean isGone(Voter voter) {
        BrokerEntry broker = image.brokers().get(voter.getBroker());
        return lost.contains(voter.getBroker())
                || (broker != null
                        && (broker.state() == BrokerEntry.State.REMOVED
                                || broker.former().contains(voter.getIncarnation())));
    }

    /** Returns whether the newest sound replica can win an election. A broker without a report is assumed to vote for it. */
    boolean hasMajority(int shard) {
        Replica candidate =
                of(shard).stream().filter(Replica::isSound).max(BY_LOG).orElse(null);
        if (candidate == null) {
            return false;
        }
        List<Voter> previous = candidate.state().getPreviousVotersList();
        return isMajority(candidate.state().getVotersList(), candidate)
                && (previous.isEmpty() || isMajority(previous, candidate));
    }

    private boolean isMajority(List<Voter> voters, Replica candidate) {
        return voters.stream().filter(voter -> votes(voter, candidate)).count() > voters.size() / 2;
    }

    /** Ratis refuses a candidate that the voter's own configuration lacks. */
    private boolean votes(Voter voter, Replica candidate) {
        if (!reports.containsKey(voter.getBroker())) {
            return !isGone(voter);
        }
        boolean isMember = candidate.state().getVotersList().contains(candidate.voter());
        return of(candidate.state().getShard()).stream()
                .anyMatch(one -> one.isSound()
                        && one.voter().equals(voter)
                        && (!isMember || one.state().getVotersList().contains(candidate.voter())));
    }
}
