package io.millrace.client.queue;

import io.millrace.client.cluster.ClusterView;
import io.millrace.client.cluster.TopicImage;
import io.millrace.client.transport.BrokerAddress;
import io.millrace.v1.WorkResponse;
import java.util.HashSet;
import java.util.OptionalInt;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the brokers to which a worker needs a stream. A worker that reaches only the bootstrap brokers has the same
 * streams, and a bootstrap broker forwards each of them. Thread safe.
 */
record QueueBrokers(ClusterView cluster, String topic) {
    /** The broker that serves a stream. */
    sealed interface Target {
        /** Returns the broker to which the stream is forwarded; empty: it is not. */
        default OptionalInt forwardTo() {
            return OptionalInt.empty();
        }
    }

    /** The worker connects to the broker. */
    record Direct(BrokerAddress address) implements Target {}

    /** A bootstrap broker forwards the stream to the broker with this id. */
    record Forwarded(int broker) implements Target {
        @Override
        public OptionalInt forwardTo() {
            return OptionalInt.of(broker);
        }
    }

    /** Returns the known leaders of all partitions. */
    Set<Target> leaders() {
        Set<Target> leaders = new HashSet<>();
        TopicImage image = cluster.cached(topic);
        for (int partition = 0; image != null && partition < image.partitionCount(); partition++) {
            Target leader = leader(partition);
            if (leader != null) {
                leaders.add(leader);
            }
        }
        return leaders;
    }

    /** Returns the leader of a partition; null: it is not known. */
    @Nullable
    Target leader(int partition) {
        if (cluster.isForwarded()) {
            int leader = cluster.leaderId(topic, partition);
            return leader < 0 ? null : new Forwarded(leader);
        }
        BrokerAddress leader = cluster.leader(topic, partition);
        return leader == null ? null : new Direct(leader);
    }

    /** Returns the other leaders that a Welcome names. */
    Set<Target> named(WorkResponse.Welcome welcome) {
        Set<Target> named = new HashSet<>();
        if (cluster.isForwarded()) {
            welcome.getOtherIdsList().forEach(broker -> named.add(new Forwarded(broker)));
        } else {
            welcome.getOthersList()
                    .forEach(other -> named.add(new Direct(new BrokerAddress(other.getHost(), other.getPort()))));
        }
        return named;
    }

    /** Returns the address at which a new stream to a broker is opened. */
    BrokerAddress address(Target target) {
        return target instanceof Direct direct ? direct.address() : cluster.anyBroker();
    }
}
