package io.millrace.broker.member;

import io.millrace.broker.cluster.Address;
import io.millrace.broker.cluster.BrokerAddresses;
import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.Forming;
import io.millrace.broker.cluster.Member;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.leader.CallClock;
import io.millrace.broker.peer.Discovery;
import io.millrace.error.FaultException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds members at other addresses than the {@link PeerBook} has. Seeds, callers and the reports of other brokers only
 * suggest where to look. An address is used if a member of this cluster responds there, and no longer responds at its known
 * address. So an outdated suggestion changes nothing. Thread safe; the methods block for a few seconds at most.
 *
 * @param self a member of a cluster
 */
record AddressSearch(Member self, PeerBook book, Discovery peers, Executor executor, CallClock clock) {
    private static final Logger LOG = LoggerFactory.getLogger(AddressSearch.class);
    private static final long ANSWER_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * Queries the seeds and all other likely addresses, and returns the answers.
     *
     * @param reports of the brokers that have responded at their known addresses, by id
     */
    List<Forming.Answer> look(Map<Integer, BrokerAddresses> reports) {
        Set<Address> addresses = new LinkedHashSet<>(self.seeds());
        reports.keySet().stream()
                .flatMap(broker -> Stream.ofNullable(book.peer(broker)))
                .forEach(peer -> addresses.remove(peer.address()));
        addresses.addAll(book.candidates(reports));
        return askAll(addresses);
    }

    /**
     * Gets the current addresses from the seeds that run, before this broker opens its replicas. The registration does not
     * suffice to find a duplicate: a broker cannot reach the metadata's leader if that has the same ID.
     *
     * @throws FaultException BROKER_ID_IN_USE if another process runs as this broker, at the address that a seed has for it
     */
    void begin() {
        Set<Peer> known = new LinkedHashSet<>();
        for (Peer seed : members(askAll(self.seeds()))) {
            if (seed.broker() != self.peer().broker()) {
                known.addAll(report(seed.broker()));
            } else if (seed.isSame(self.peer())) {
                known.add(seed);
            }
        }
        known.stream()
                .filter(peer -> peer.broker() == self.peer().broker())
                .forEach(peer -> new DuplicateCheck(peers).require(peer, self.peer()));
    }

    private List<Peer> report(int broker) {
        try {
            BrokerAddresses report =
                    peers.status(broker, clock.getAsLong() + ANSWER_NANOS).whereabouts();
            book.learn(report);
            return report.brokers();
        } catch (FaultException e) {
            LOG.debug("Failed to get the addresses of the brokers from broker {}: {}", broker, e.getMessage());
            return List.of();
        }
    }

    private List<Forming.Answer> askAll(Collection<Address> addresses) {
        List<Address> others = addresses.stream()
                .filter(address -> !address.equals(self.peer().address()))
                .toList();
        return List.copyOf(
                new Concurrently(executor, clock).call(others, this::query).values());
    }

    private Forming.Answer query(Address address) {
        Forming.Answer answer = peers.hello(address, ANSWER_NANOS);
        members(List.of(answer)).forEach(this::follow);
        return answer;
    }

    /** Returns the brokers of this cluster among those that have answered. */
    private List<Peer> members(List<Forming.Answer> answers) {
        Formation own = Objects.requireNonNull(self.formed());
        List<Peer> members = new ArrayList<>();
        for (Forming.Answer answer : answers) {
            if (answer instanceof Forming.Answer.Told told) {
                Formation theirs = told.member().formed();
                if (theirs != null && theirs.clusterId().equals(own.clusterId())) {
                    members.add(told.member().peer());
                }
            }
        }
        return members;
    }

    private void follow(Peer member) {
        Peer known = book.peer(member.broker());
        if (member.broker() == self.peer().broker()
                || member.equals(known)
                || book.checkMembership(member.broker(), member.incarnation()) != null) {
            return;
        }
        if (known != null && new DuplicateCheck(peers).isTaken(known, member)) {
            LOG.warn(
                    "Ignoring a second process that runs as broker {} at {}, because that broker responds at {}. Stop the"
                            + " second process.",
                    member.broker(),
                    member.address(),
                    known.address());
            return;
        }
        LOG.info("Found broker {} at {}", member.broker(), member.address());
        book.found(member);
    }
}
