package io.millrace.client.cluster;

import io.millrace.client.transport.BrokerAddress;
import io.millrace.client.transport.Unary;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Sends calls that have one part per partition, with one request to each leader. Parts that have failed temporarily are
 * retried. If all of them have another leader now, this happens at once, and else after a pause. Thread safe; calls
 * block.
 */
public record PartitionCalls(ClusterView cluster) {
    /** Maximum number of consecutive retries at another leader without a pause: brokers may redirect to each other. */
    private static final int MOVES_AT_ONCE = 2;

    /**
     * Sends the requests for all parts.
     *
     * @param request creates the request for some of the parts
     * @param results returns the results of a response, in the order of the parts in its request
     * @param fault returns the fault of a result; {@code null}: success
     * @param good called for each part that has succeeded
     * @throws FaultException the first failure that is permanent or lasted until the timeout; other parts may have
     *     succeeded
     */
    public <P, Q, R, S> void forEachPartition(
            Collection<P> parts,
            Function<P, String> topic,
            ToIntFunction<P> partition,
            Unary<Q, R> unary,
            Function<List<P>, Q> request,
            Function<R, List<S>> results,
            Function<S, @Nullable Fault> fault,
            BiConsumer<P, S> good,
            long timeoutNanos) {
        long deadline = cluster.nanos() + timeoutNanos;
        List<P> open = new ArrayList<>(parts);
        Fault first = null;
        int moves = 0;
        for (int failures = 1; !open.isEmpty(); failures++) {
            List<P> again = new ArrayList<>();
            Fault last = null;
            boolean allMoved = true;
            for (Map.Entry<BrokerAddress, List<P>> each :
                    byLeader(open, topic, partition, deadline).entrySet()) {
                List<P> asked = each.getValue();
                AtomicReference<BrokerAddress> answering = new AtomicReference<>(each.getKey());
                R response = cluster.rpc()
                        .call(unary, request.apply(asked), each.getKey(), cluster.left(deadline), answering::set);
                List<S> answers = results.apply(response);
                if (answers.size() != asked.size()) {
                    throw Faults.unknown(
                            ErrorCode.INTERNAL,
                            "broker/" + each.getKey(),
                            "the broker returned " + answers.size() + " results for " + asked.size() + " partitions");
                }
                for (int i = 0; i < asked.size(); i++) {
                    P part = asked.get(i);
                    Fault failed = fault.apply(answers.get(i));
                    if (failed == null) {
                        good.accept(part, answers.get(i));
                    } else if (failed.code().isRetryable()) {
                        allMoved &= moved(
                                topic.apply(part),
                                partition.applyAsInt(part),
                                each.getKey(),
                                each.getKey().equals(answering.get()),
                                failed);
                        again.add(part);
                        last = failed;
                    } else if (first == null) {
                        first = failed;
                    }
                }
            }
            open = again;
            if (last != null && allMoved && moves < MOVES_AT_ONCE) {
                moves++;
                continue;
            }
            moves = 0;
            if (last != null && !cluster.pauseBefore(deadline, failures)) {
                throw (first != null ? first : last).asException();
            }
        }
        if (first != null) {
            throw first.asException();
        }
    }

    /** Updates the known leader from a fault. Returns true if another broker is known to be the leader now. */
    private boolean moved(String topic, int partition, BrokerAddress from, boolean hasAnswered, Fault fault) {
        if (fault.code().retry() != ErrorCode.Retry.ELSEWHERE) {
            cluster.onRefused(topic, partition, from, fault);
            return false;
        }
        if (!hasAnswered && from.equals(Rpc.leaderIn(fault))) {
            // Another broker has responded instead of this one, and has no newer information.
            return false;
        }
        cluster.onNotLeader(topic, partition, from, fault);
        BrokerAddress leader = cluster.leader(topic, partition);
        return leader != null && !leader.equals(from);
    }

    private <P> Map<BrokerAddress, List<P>> byLeader(
            List<P> parts, Function<P, String> topic, ToIntFunction<P> partition, long deadline) {
        Map<BrokerAddress, List<P>> grouped = new LinkedHashMap<>();
        for (P each : parts) {
            TopicImage image = cluster.topic(topic.apply(each), cluster.left(deadline));
            BrokerAddress leader = image.leader(partition.applyAsInt(each));
            grouped.computeIfAbsent(leader != null ? leader : cluster.anyBroker(), any -> new ArrayList<>())
                    .add(each);
        }
        return grouped;
    }
}
