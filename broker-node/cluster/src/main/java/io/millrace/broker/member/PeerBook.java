package io.millrace.broker.member;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.cluster.Address;
import io.millrace.broker.cluster.BrokerAddresses;
import io.millrace.broker.cluster.Caller;
import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.Member;
import io.millrace.broker.cluster.OutdatedDirectory;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.ratis.RaftAddresses;
import java.net.InetSocketAddress;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The addresses at which this broker reaches the others, for all three ports. Thread safe.
 *
 * <p>A broker has the address that the newest known metadata records, or else that of the cluster's formation. The metadata
 * cannot change while too few brokers reach each other, so an address at which {@link AddressSearch} has found a broker
 * takes precedence until the metadata records it.
 */
final class PeerBook implements RaftAddresses {
    /** The number of callers that are worth asking in one round, because one member that answers knows all others. */
    private static final int CALLERS = 4;

    private final Peer self;
    private final Formation formation;
    private final Supplier<ClusterImage> image;
    private final Supplier<List<Caller>> callers;

    @GuardedBy("this")
    private final Map<Integer, Peer> found = new HashMap<>();

    private volatile BrokerAddresses told = BrokerAddresses.NONE;
    private volatile @Nullable Resolved resolved;

    /** The addresses for one version of this broker's metadata. They are kept because every Raft call needs one. */
    private record Resolved(long version, Map<Integer, Peer> recorded, Map<Integer, Peer> current) {}

    PeerBook(Peer self, Formation formation, Supplier<ClusterImage> image, Supplier<List<Caller>> callers) {
        this.self = self;
        this.formation = formation;
        this.image = image;
        this.callers = callers;
    }

    Formation formation() {
        return formation;
    }

    /** Stores the address at which another member has responded. */
    synchronized void found(Peer peer) {
        found.put(peer.broker(), peer);
        resolved = null;
    }

    /** Returns all other brokers to the addresses that the metadata records. */
    synchronized void keepFound(Set<Integer> brokers) {
        found.keySet().retainAll(brokers);
        resolved = null;
    }

    /** Stores the addresses that another broker uses, if its metadata is newer. */
    synchronized void learn(BrokerAddresses heard) {
        if (heard.version() > told.version()) {
            told = heard;
            resolved = null;
        }
    }

    /** Returns whether the metadata records every address that is in use. */
    boolean isRecorded() {
        Resolved now = resolved();
        return now.current().equals(now.recorded());
    }

    /**
     * Returns the addresses at which brokers may be that have moved, or that are unknown here.
     *
     * @param reports of the brokers that have responded at their known addresses, by id
     */
    Set<Address> candidates(Map<Integer, BrokerAddresses> reports) {
        Resolved now = resolved();
        Set<Integer> seen = new HashSet<>(reports.keySet());
        seen.add(self.broker());
        Set<Address> candidates = new LinkedHashSet<>();
        // Another member may respond at the address of a missing one.
        Stream.of(now.current(), now.recorded())
                .flatMap(peers -> peers.values().stream())
                .filter(peer -> !seen.contains(peer.broker()))
                .forEach(peer -> candidates.add(peer.address()));
        reports.values().stream()
                .flatMap(report -> report.brokers().stream())
                .filter(peer -> peer.broker() != self.broker()
                        && !peer.equals(now.current().get(peer.broker())))
                .forEach(peer -> candidates.add(peer.address()));
        newestCalls()
                .filter(caller -> !seen.contains(caller.broker()))
                .limit(CALLERS)
                .forEach(caller -> candidates.add(caller.address()));
        return candidates;
    }

    /** Returns the known brokers whose newest call came from another address than the one that is in use. */
    List<Integer> calledFromElsewhere() {
        Map<Integer, Peer> known = all();
        return newestCalls()
                .filter(caller -> {
                    Peer peer = known.get(caller.broker());
                    return peer != null && !peer.address().equals(caller.address());
                })
                .map(Caller::broker)
                .filter(broker -> broker != self.broker())
                .toList();
    }

    /** Returns the newest call of each member that has revealed its address, newest first. */
    private Stream<Caller> newestCalls() {
        Set<Integer> seen = new HashSet<>();
        return callers.get().stream()
                .filter(caller -> caller.cluster().equals(formation.clusterId()) && caller.address() != null)
                .filter(caller -> seen.add(caller.broker()));
    }

    /** Returns the addresses that this broker uses, including its own, for other brokers. */
    BrokerAddresses whereabouts() {
        Resolved now = resolved();
        Map<Integer, Peer> peers = new TreeMap<>(now.current());
        peers.replace(self.broker(), self);
        return new BrokerAddresses(now.version(), List.copyOf(peers.values()));
    }

    /** Returns a broker; null: it is unknown, or was removed. */
    @Nullable
    Peer peer(int broker) {
        return all().get(broker);
    }

    @Override
    public @Nullable InetSocketAddress of(int broker) {
        Peer peer = peer(broker);
        return peer == null ? null : InetSocketAddress.createUnresolved(peer.host(), peer.raftPort());
    }

    static RaftVoter voter(Peer peer) {
        return new RaftVoter(peer.broker(), peer.incarnation(), peer.host(), peer.raftPort());
    }

    /** Returns all known brokers by id. */
    Map<Integer, Peer> all() {
        return resolved().current();
    }

    private Resolved resolved() {
        Resolved last = resolved;
        return last != null && last.version() == image.get().version() ? last : resolve();
    }

    private synchronized Resolved resolve() {
        ClusterImage known = image.get();
        List<Peer> own = known.brokers().values().stream()
                .filter(entry -> entry.state() != BrokerEntry.State.REMOVED)
                .flatMap(entry -> Stream.ofNullable(entry.peer()))
                .toList();
        boolean isToldNewer = told.version() > known.version();
        Map<Integer, Peer> recorded = new TreeMap<>();
        Stream.of(formation.voters(), isToldNewer ? own : told.brokers(), isToldNewer ? told.brokers() : own)
                .flatMap(List::stream)
                .forEach(peer -> recorded.put(peer.broker(), peer));
        recorded.keySet().removeIf(this::isRemoved);
        found.values()
                .removeIf(peer -> peer.equals(recorded.get(peer.broker()))
                        || checkMembership(peer.broker(), peer.incarnation()) != null);
        Map<Integer, Peer> current = new TreeMap<>(recorded);
        current.putAll(found);
        Resolved next = new Resolved(known.version(), recorded, Collections.unmodifiableMap(current));
        resolved = next;
        return next;
    }

    /** A newer report counts too: a broker that was added again while this one was down may lead the metadata by now. */
    boolean isRemoved(int broker) {
        ClusterImage known = image.get();
        BrokerAddresses heard = told;
        BrokerEntry entry = known.brokers().get(broker);
        return entry != null
                && entry.state() == BrokerEntry.State.REMOVED
                && (heard.version() <= known.version()
                        || heard.brokers().stream().noneMatch(peer -> peer.broker() == broker));
    }

    /** Returns the ids of the brokers that were removed from the cluster. */
    Set<Integer> removed() {
        return image.get().brokers().keySet().stream().filter(this::isRemoved).collect(Collectors.toSet());
    }

    /** Returns why a broker that has sent Hello cannot be a member of this cluster, or null if it can. */
    @Nullable
    Fault checkMembership(Member caller) {
        UUID theirs = caller.formed() != null ? caller.formed().clusterId() : caller.wantedCluster();
        if (theirs != null && !theirs.equals(formation.clusterId())) {
            return Fault.of(
                    ErrorCode.WRONG_CLUSTER,
                    "broker/" + self.broker(),
                    "The seed is a member of cluster " + formation.clusterId() + ", but this broker belongs to cluster "
                            + theirs + ". Correct cluster.seeds, or use another data directory.");
        }
        if (caller.peer().broker() == self.broker() && !caller.peer().isSame(self)) {
            return Fault.of(
                    ErrorCode.BROKER_ID_IN_USE,
                    "broker/" + self.broker(),
                    "Broker " + self.broker() + " is already running at " + self.address()
                            + " with a different data directory. Give each broker a unique cluster.broker-id.");
        }
        return checkMembership(caller.peer().broker(), caller.peer().incarnation());
    }

    /** Returns why a broker with this incarnation is no longer a member. Null: it is a member, or may become one. */
    @Nullable
    Fault checkMembership(int broker, int incarnation) {
        BrokerEntry entry = image.get().brokers().get(broker);
        if (entry == null) {
            return null;
        }
        if (entry.former().contains(incarnation)) {
            return OutdatedDirectory.fault(broker);
        }
        return isRemoved(broker)
                ? Fault.of(
                        ErrorCode.STALE_BROKER,
                        "broker/" + broker,
                        "Broker " + broker
                                + " was removed from the cluster. To add it again, run: millrace cluster add " + broker)
                : null;
    }
}
