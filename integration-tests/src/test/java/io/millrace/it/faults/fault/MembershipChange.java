package io.millrace.it.faults.fault;

import io.millrace.client.admin.ClusterDescription;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.faults.testbed.Waits;
import java.util.Optional;

/** Lets the fourth broker join, drains a broker, or adds the drained one again. Replicas then move during the next faults. */
public record MembershipChange() implements Fault {
    @Override
    public Repair inject(Target target) {
        ForkedCluster cluster = target.cluster();
        Optional<Integer> drained = cluster.awaitDescription().brokers().stream()
                .filter(broker -> broker.state().equals("draining"))
                .map(ClusterDescription.Broker::id)
                .findFirst();
        if (cluster.size() < cluster.capacity()) {
            target.note("broker " + cluster.join() + " joins");
        } else if (drained.isPresent()) {
            target.note("adding broker " + drained.get());
            Waits.retry("an added broker", () -> cluster.admin().addBroker(drained.get()));
        } else {
            target.note("draining broker " + target.broker());
            Waits.retry("the start of a drain", () -> cluster.admin().drainBroker(target.broker()));
        }
        return () -> {};
    }
}
