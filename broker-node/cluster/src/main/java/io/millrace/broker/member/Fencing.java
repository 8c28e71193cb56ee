package io.millrace.broker.member;

import io.millrace.broker.cluster.Address;
import io.millrace.broker.host.RecoveryFiles;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.RecoveryChanges;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.common.Threads;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps replaced data directories out of the cluster. After the recovery of a lost majority, the lost brokers may still
 * have a majority among themselves, so that their own metadata never refuses them. Thread safe.
 */
public final class Fencing {
    private static final Logger LOG = LoggerFactory.getLogger(Fencing.class);
    private static final long ANSWER_NANOS = TimeUnit.SECONDS.toNanos(3);

    private final Membership membership;
    private final Map<Integer, Integer> lostDirectories;

    /** Completes when this broker's directory is outdated, and is marked as such. */
    private final CompletableFuture<Fault> refusal;

    public Fencing(Membership membership, RecoveryFiles files) {
        this.membership = membership;
        this.lostDirectories = files.lostDirectories();
        this.refusal = membership
                .peers()
                .outdated()
                .thenApplyAsync(
                        fault -> {
                            try {
                                files.fence();
                            } catch (FaultException e) {
                                LOG.warn("Failed to mark the data directory as outdated: {}", e.getMessage());
                            }
                            return fault;
                        },
                        task -> Threads.daemon("fencing", task).start());
    }

    /** Faults: STALE_BROKER if a broker has refused this broker's directory. */
    public void check() {
        if (membership.peers().outdated().isDone()) {
            throw refusal.join().asException();
        }
    }

    /** Queries all known brokers at once, and then does {@link #check}. A broker that does not answer in time is ignored. */
    public void query(Executor executor) {
        Set<Address> addresses = new HashSet<>(membership.member().seeds());
        membership.book().all().values().forEach(peer -> addresses.add(peer.address()));
        addresses.remove(membership.self().address());
        CompletableFuture<?>[] answers = addresses.stream()
                .map(address -> CompletableFuture.runAsync(
                        () -> {
                            var _ = membership.peers().hello(address, ANSWER_NANOS);
                        },
                        executor))
                .toArray(CompletableFuture<?>[]::new);
        CompletableFuture.allOf(answers).join();
        check();
    }

    /** Calls the listener once if a broker refuses this broker's directory, now or later. */
    public void whenRefused(Consumer<Fault> listener) {
        var _ = refusal.thenAccept(listener);
    }

    /**
     * Makes the metadata refuse the directories that a recovery of single shards on this broker has replaced. Call it only
     * with current metadata, because a broker that has returned with a new directory must keep it.
     */
    public void fenceLostBrokers(MetadataShard metadata) {
        lostDirectories.forEach((id, incarnation) -> {
            BrokerEntry broker = metadata.image().brokers().get(id);
            if (broker != null && broker.incarnation() == incarnation && broker.state() != BrokerEntry.State.REMOVED) {
                var _ = metadata.brokers().register(RecoveryChanges.withoutDirectory(broker));
                LOG.warn("Fenced the lost broker {}; it can return only with an empty data directory", id);
            }
        });
    }
}
