package io.millrace.broker.member;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.cluster.Peer;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.peer.Discovery;
import io.millrace.common.Threads;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Registers this broker in the metadata. After {@link #start}, its own thread repeats the {@link #step} until it
 * succeeds.
 */
final class Registration implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Registration.class);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final MetadataShard metadata;
    private final LeaderTable leaders;
    private final Discovery peers;
    private final ReleaseCheck releases;
    private final BrokerEntry entry;
    private final Runnable beforeJoin;
    private final CompletableFuture<Optional<Fault>> outcome = new CompletableFuture<>();
    private final Thread thread;

    Registration(
            MetadataShard metadata,
            LeaderTable leaders,
            Discovery peers,
            ReleaseCheck releases,
            BrokerEntry entry,
            Runnable beforeJoin) {
        this.metadata = metadata;
        this.leaders = leaders;
        this.peers = peers;
        this.releases = releases;
        this.entry = entry;
        this.beforeJoin = beforeJoin;
        this.thread = Threads.daemon("registration", this::run);
    }

    void start() {
        thread.start();
    }

    boolean isDone() {
        return outcome.isDone();
    }

    boolean isAccepted() {
        return isDone() && outcome.join().isEmpty();
    }

    /** Records that another broker reported the cluster's refusal of this broker. */
    void refuse(Fault fault) {
        outcome.complete(Optional.of(fault));
    }

    /** Completes when this broker is in the metadata, or with the fault for which the cluster refuses it for good. */
    CompletableFuture<Optional<Fault>> outcome() {
        return outcome;
    }

    /**
     * Registers this broker again if another process has since registered with its data directory. That is a former process
     * whose request was delayed, or a copy that started while this broker did not respond.
     *
     * @return the refusal, if the other process still runs
     */
    Optional<Fault> renew() {
        BrokerEntry recorded = metadata.image().brokers().get(entry.id());
        if (recorded == null
                || recorded.incarnation() != entry.incarnation()
                || Objects.equals(recorded.peer(), entry.peer())) {
            return Optional.empty();
        }
        try {
            metadata.brokers().register(entry);
            LOG.warn("Broker {} has registered again, because the metadata had another address for it", entry.id());
        } catch (FaultException e) {
            if (isFinal(e.fault().code())) {
                return Optional.of(e.fault());
            }
            LOG.info("Failed to correct the address of broker {}; will retry: {}", entry.id(), e.getMessage());
        }
        return Optional.empty();
    }

    private void run() {
        try {
            while (!isDone() && !Thread.currentThread().isInterrupted()) {
                long seen = leaders.version();
                step();
                if (!isDone()) {
                    leaders.awaitChange(seen, PAUSE_NANOS);
                }
            }
        } catch (InterruptedException e) {
            // Closed.
        }
    }

    /** Whether the cluster refuses this broker for good. */
    static boolean isFinal(ErrorCode code) {
        return code == ErrorCode.STALE_BROKER
                || code == ErrorCode.BROKER_ID_IN_USE
                || code == ErrorCode.WRONG_CLUSTER
                || code == ErrorCode.NEWER_FORMAT
                || code == ErrorCode.UNSUPPORTED_VERSION;
    }

    /** Makes one attempt, and blocks for its calls. */
    void step() {
        try {
            attempt();
        } catch (FaultException e) {
            if (isFinal(e.fault().code())) {
                refuse(e.fault());
            } else {
                LOG.info("Broker {} is not registered yet: {}", entry.id(), e.getMessage());
            }
        }
    }

    private void attempt() {
        if (leaders.broker(ShardEntry.METADATA_SHARD) == LeaderTable.UNKNOWN) {
            return;
        }
        var _ = releases.run(); // Other members may have started since the last check.
        BrokerEntry before = metadata.image().brokers().get(entry.id());
        Peer old = before == null || before.incarnation() == entry.incarnation() ? null : before.peer();
        // A new data directory must not replace a broker that still runs.
        new DuplicateCheck(peers).require(old, Objects.requireNonNull(entry.peer()));
        if (before == null) {
            beforeJoin.run();
        }
        checkFormats(metadata.brokers().register(entry));
        if (old != null) {
            LOG.warn(
                    "Broker {} rejoined with a new data directory; removing it from its previous replica sets",
                    entry.id());
        }
        outcome.complete(Optional.empty());
    }

    /** Checks the formats in the leader's metadata at the time of the registration. */
    private static void checkFormats(ClusterImage image) {
        if (image.formats() > Formats.NEWEST) {
            throw Faults.failed(
                    ErrorCode.NEWER_FORMAT,
                    "cluster/" + image.clusterId(),
                    "The cluster has used formats " + image.formats()
                            + " since its last upgrade was finalized, but this broker supports only formats up to "
                            + Formats.NEWEST + ". Upgrade the broker.");
        }
    }

    @Override
    public void close() {
        thread.interrupt();
        Threads.join(thread, 2_000);
    }
}
