package io.millrace.amqp.consume;

import com.google.common.collect.Lists;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.state.LeaseClock;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.broker.queue.worker.Settled;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.replication.state.queue.QueueChange.Kind;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * Extends the leases of the messages that a client has from one session. AMQP cannot take a message away from a client.
 * So the connection is closed when a lease is lost, or is about to end. Used on the event loop.
 */
final class LeaseKeeper {
    private final String queue;
    private final WorkerSessionProxy session;
    private final WorkerHost host;
    private final LeaseClock clock;
    private final Set<LeasedMessage> held = new LinkedHashSet<>();

    LeaseKeeper(AmqpQueue queue, WorkerSessionProxy session, WorkerHost host) {
        this.queue = queue.name();
        this.session = session;
        this.host = host;
        this.clock = new LeaseClock(Duration.ofMillis(queue.entry().settings().leaseMillis()), host.nanos());
    }

    void add(LeasedMessage message) {
        if (held.isEmpty()) {
            clock.idle(message.arrivedNanos());
        }
        held.add(message);
    }

    void remove(LeasedMessage message) {
        held.remove(message);
    }

    boolean contains(LeasedMessage message) {
        return held.contains(message);
    }

    boolean isEmpty() {
        return held.isEmpty();
    }

    /** Returns the interval at which {@link #step} has to be called while there are leases. */
    long stepNanos() {
        return clock.stepNanos();
    }

    void step() {
        if (held.isEmpty() || session.isOver()) {
            return;
        }
        if (clock.isEnding(host.nanos())) {
            close("could not be extended: the queue has no leader, or this broker cannot reach it");
        } else if (clock.isDue(host.nanos())) {
            extend();
        }
    }

    /** Extends all leases. On a new stream, that also shows the leader who has them. */
    void extend() {
        Extension extension = new Extension(held.size());
        clock.requested(extension.sentNanos);
        for (List<LeasedMessage> some : Lists.partition(List.copyOf(held), WorkerSessionProxy.MAX_SETTLEMENTS)) {
            session.settle(
                    some.stream().map(one -> one.settling(Kind.EXTEND)).toList(),
                    Credit.NONE,
                    results -> extension.answered(some, results));
        }
    }

    /** Collects the answers to the calls of one extension. */
    private final class Extension {
        private final long sentNanos = host.nanos();
        private int unanswered;
        private boolean isComplete = true;

        Extension(int leases) {
            this.unanswered = leases;
        }

        void answered(List<LeasedMessage> some, List<Settled> results) {
            for (int i = 0; i < some.size(); i++) {
                Fault fault = results.get(i).fault();
                if (fault != null && fault.code() != ErrorCode.LEASE_EXPIRED) {
                    isComplete = false;
                } else if (fault != null && held.contains(some.get(i))) {
                    close("has expired, and the message may have been delivered to another consumer");
                    return;
                }
            }
            unanswered -= some.size();
            if (unanswered == 0) {
                clock.answered(sentNanos, isComplete);
            }
        }
    }

    private void close(String why) {
        host.fail(new AmqpException(
                ReplyCode.CONNECTION_FORCED,
                "the lease of an unacked message " + why + "; reconnect (queue '" + queue + "')"));
    }
}
