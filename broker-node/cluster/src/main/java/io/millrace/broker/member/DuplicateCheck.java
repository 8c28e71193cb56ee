package io.millrace.broker.member;

import io.millrace.broker.cluster.Forming;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.RecoveryChanges;
import io.millrace.broker.peer.Discovery;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a broker's id with the process that has it, as long as that process responds. A copy of a data directory and a
 * delayed message of a former process both look like a broker that has moved. Thread safe.
 */
record DuplicateCheck(Discovery peers) {
    private static final long ANSWER_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * Returns whether another process than the claimant runs as the known broker. Blocks for two seconds at most.
     *
     * @param known the same broker id as the claimant, at its last known address
     */
    boolean isTaken(Peer known, Peer claimant) {
        if (known.equals(claimant)) {
            return false;
        }
        Forming.Answer answer = peers.hello(known.address(), ANSWER_NANOS);
        if (answer instanceof Forming.Answer.Refused refused) {
            // A broker refuses a caller that has its ID and another data directory.
            return refused.fault().code() == ErrorCode.BROKER_ID_IN_USE
                    && refused.fault().resource().equals(resource(known));
        }
        return answer instanceof Forming.Answer.Told told
                && told.member().peer().isSame(known)
                && !told.member().peer().equals(claimant); // One process may listen at both addresses.
    }

    private static String resource(Peer broker) {
        return "broker/" + broker.broker();
    }

    /** Checks a registration against the metadata of its leader, and fails as {@link #require}. */
    void checkRegistration(ClusterImage image, BrokerEntry registering) {
        BrokerEntry before = image.brokers().get(registering.id());
        Peer claimant = registering.peer();
        // The metadata refuses a former data directory itself.
        if (before != null
                && claimant != null
                && !before.former().contains(claimant.incarnation())
                && !RecoveryChanges.isFence(before, registering)) {
            require(before.peer(), claimant);
        }
    }

    /** Fails with BROKER_ID_IN_USE if the id {@link #isTaken}. */
    void require(@Nullable Peer known, Peer claimant) {
        if (known != null && isTaken(known, claimant)) {
            throw Faults.failed(
                    ErrorCode.BROKER_ID_IN_USE,
                    resource(known),
                    "Broker " + known.broker() + " is already running at " + known.address()
                            + (known.isSame(claimant)
                                    ? " with a copy of this data directory. Keep only the copy that was used last. To"
                                            + " add a broker, use another cluster.broker-id and an empty directory."
                                    : " with a different data directory. Use another cluster.broker-id for this broker."));
        }
    }
}
