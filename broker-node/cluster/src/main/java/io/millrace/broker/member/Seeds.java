package io.millrace.broker.member;

import io.millrace.broker.cluster.Address;
import io.millrace.broker.cluster.Contacts;
import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.Forming;
import io.millrace.broker.cluster.Member;
import io.millrace.broker.cluster.Rejoining;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.leader.CallClock;
import io.millrace.broker.peer.Discovery;
import io.millrace.broker.peer.Introduction;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the seeds, in rounds, which cluster this broker belongs to. If the seeds know no cluster, it also queries the
 * brokers that have called this one. Used once, by one thread.
 *
 * @param dataDirectory for the command that creates a cluster
 * @param onWait called after each round without a decision, with the text of the log
 */
record Seeds(
        Discovery peers,
        Executor executor,
        CallClock clock,
        String dataDirectory,
        Consumer<Forming.Decision.Wait> onWait) {
    private static final Logger LOG = LoggerFactory.getLogger(Seeds.class);
    private static final long ANSWER_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    /** Time in which the other brokers receive the answers that make them refuse, too. */
    private static final int FAREWELL_PAUSES = 10;

    private static final long SAY_AGAIN_NANOS = TimeUnit.SECONDS.toNanos(5);

    /**
     * Blocks until there is a decision, without a timeout. The log says every few seconds what the broker waits for.
     *
     * @param server describes this broker, and knows its callers
     * @throws FaultException a refusal; CANCELLED where the thread is interrupted
     */
    Formation ask(Introduction server, BrokerConfig.Peers config, UUID newCluster, BooleanSupplier hasInitMarker) {
        String said = "";
        long saidNanos = clock.getAsLong();
        long listenedNanos = saidNanos + config.formDelay().toNanos();
        while (true) {
            // The clock is read first, so that every call within the delay is among the callers.
            boolean hasListened = clock.getAsLong() - listenedNanos >= 0;
            Contacts contacts = new Contacts(askAll(config.contacts()));
            Rejoining rejoining = new Rejoining(server.self(), server.callers().all());
            String objection = rejoining.objection(hasListened);
            Member self = server.self()
                    .withObjection(objection == null ? contacts.objection() : objection)
                    .withInitMarker(hasInitMarker.getAsBoolean());
            server.introduce(self);
            Forming.Decision decision = Forming.decide(self, contacts.addMembersTo(askAll(self.seeds())), newCluster);
            if (decision instanceof Forming.Decision.Wait
                    && !rejoining.callers().isEmpty()) {
                decision = rejoining.decide(askAll(rejoining.addresses()));
            }
            if (decision instanceof Forming.Decision.Form form) {
                return form.formation();
            } else if (decision instanceof Forming.Decision.Join join) {
                return join.formation();
            } else if (decision instanceof Forming.Decision.Refuse refuse) {
                for (int i = 0; i < FAREWELL_PAUSES && refuse.fault().code() == ErrorCode.INVALID_CONFIG; i++) {
                    pause();
                }
                throw refuse.fault().asException();
            } else if (decision instanceof Forming.Decision.Wait undecided) {
                Forming.Decision.Wait wait = withAdvice(undecided);
                onWait.accept(wait);
                long now = clock.getAsLong();
                if (!wait.why().equals(said) || now - saidNanos >= SAY_AGAIN_NANOS) {
                    LOG.info("Broker {}: {}", self.peer().broker(), wait.why());
                    said = wait.why();
                    saidNanos = now;
                }
            }
            pause();
        }
    }

    private Forming.Decision.Wait withAdvice(Forming.Decision.Wait wait) {
        return wait.needsInit()
                ? new Forming.Decision.Wait(
                        wait.why() + ". To create a new cluster, run on one seed: `millrace cluster init "
                                + dataDirectory
                                + "`. If the cluster already exists, start its other brokers instead, or add a running"
                                + " one to cluster.seeds",
                        true)
                : wait;
    }

    private Map<Address, Forming.Answer> askAll(List<Address> seeds) {
        return new Concurrently(executor, clock).call(seeds, seed -> peers.hello(seed, ANSWER_NANOS));
    }

    private void pause() {
        try {
            var _ = clock.await(new CompletableFuture<>(), PAUSE_NANOS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Faults.failed(ErrorCode.CANCELLED, "", "Startup was interrupted.", e);
        }
    }
}
