package io.millrace.client.cluster;

import io.millrace.client.transport.BrokerAddress;
import io.millrace.client.transport.TalkStream;
import io.millrace.error.Fault;
import io.millrace.member.CoordinatorLink;
import io.millrace.v1.Endpoint;
import io.millrace.v1.JoinRequest;
import io.millrace.v1.JoinResponse;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;

/** Finds a group's coordinator: it follows redirects, and otherwise tries one broker after the other. For one thread. */
public final class CoordinatorSearch implements CoordinatorLink {
    private final ClusterView cluster;
    private final RandomGenerator random;
    private BrokerAddress broker;

    public CoordinatorSearch(ClusterView cluster, RandomGenerator random) {
        this.cluster = cluster;
        this.random = random;
        this.broker = cluster.anyBroker();
    }

    private record JoinCall(TalkStream<JoinRequest, JoinResponse> stream) implements Call {
        @Override
        public void send(JoinRequest message) {
            stream.send(message);
        }

        @Override
        public void cancel(String why) {
            stream.cancel(why, null);
        }

        @Override
        public boolean isOutdated() {
            return stream.isOutdated();
        }
    }

    @Override
    public Call open(Consumer<JoinResponse> onMessage, Consumer<Fault> onClosed) {
        return new JoinCall(cluster.connection(broker).openJoin(new TalkStream.Listener<>() {
            @Override
            public void onMessage(JoinResponse message) {
                onMessage.accept(message);
            }

            @Override
            public void onClosed(Fault why) {
                onClosed.accept(why);
            }
        }));
    }

    @Override
    public void redirect(Endpoint coordinator) {
        BrokerAddress named = new BrokerAddress(coordinator.getHost(), coordinator.getPort());
        if (named.equals(broker)) {
            cluster.onWrongBroker(named);
        }
        broker = named;
    }

    @Override
    public long failed(int consecutiveFailures) {
        broker = cluster.brokerAfter(broker);
        return cluster.backoff().nanos(consecutiveFailures, random);
    }

    @Override
    public String toString() {
        return broker.toString();
    }
}
