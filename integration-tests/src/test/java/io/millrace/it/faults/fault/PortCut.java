package io.millrace.it.faults.fault;

import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.faults.check.ReportedLag;
import io.millrace.it.faults.testbed.Testbed;

/** Blocks one of a broker's inter-broker ports, until the status has reported the replicas that depend on it. */
public record PortCut(Port port) implements Fault {
    /** The ports that replication needs. */
    public enum Port {
        RAFT,
        PAYLOAD;

        public int number(ForkedCluster cluster, int broker) {
            return this == RAFT ? cluster.raftPort(broker) : cluster.payloadPort(broker);
        }
    }

    @Override
    public Repair inject(Target target) {
        ForkedCluster cluster = target.cluster();
        int broker = target.broker();
        cluster.network().block(broker, port.number(cluster, broker));
        return () -> {
            String verdict = new ReportedLag(cluster, broker, Testbed.MAX_REPLICA_LAG).verify();
            target.note(verdict);
            target.noteEffect(verdict.contains(ReportedLag.PROBLEM));
            cluster.network().unblock(broker, port.number(cluster, broker));
        };
    }
}
