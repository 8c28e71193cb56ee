package io.millrace.client.cluster;

import io.millrace.client.transport.BrokerAddress;
import io.millrace.client.transport.Unary;
import io.millrace.error.Effect;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.time.Backoff;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Sends write calls with a sequence number, by which the cluster detects duplicates. So they are retried until their
 * outcome is known. Thread safe; calls block.
 */
public record NumberedCalls(ClusterView cluster) {
    /** The timeouts of consecutive attempts. */
    private static final Backoff ATTEMPTS = Backoff.of(Duration.ofSeconds(2), Duration.ofSeconds(2_048));

    /**
     * Calls the leader of a partition.
     *
     * @throws FaultException with the effect UNKNOWN only if the timeout has passed before the outcome was known
     */
    public <Q, R> R call(Unary<Q, R> unary, Q request, String topic, int partition, long timeoutNanos) {
        long deadline = cluster.nanos() + timeoutNanos;
        boolean isOpen = false;
        for (int failures = 1; ; failures++) {
            try {
                return cluster.rpc()
                        .call(
                                unary,
                                request,
                                broker(topic, partition, failures, deadline),
                                Math.min(ATTEMPTS.nanos(failures), cluster.left(deadline)));
            } catch (FaultException e) {
                Fault fault = e.fault();
                isOpen |= fault.effect() == Effect.UNKNOWN;
                if (!fault.code().isRetryable()) {
                    throw e;
                }
                if (!cluster.pauseBefore(deadline, failures)) {
                    throw isOpen ? new FaultException(open(fault), e) : e;
                }
            }
        }
    }

    /** Returns the known leader; for every second attempt another broker, which may have newer metadata. */
    private BrokerAddress broker(String topic, int partition, int attempt, long deadline) {
        @Nullable
        BrokerAddress leader = cluster.topic(topic, cluster.left(deadline)).leader(partition);
        if (leader == null) {
            return cluster.anyBroker();
        }
        return attempt % 2 == 1 ? leader : cluster.brokerAfter(leader);
    }

    private static Fault open(Fault last) {
        return new Fault(last.code(), last.message(), last.resource(), Effect.UNKNOWN, last.detail());
    }
}
