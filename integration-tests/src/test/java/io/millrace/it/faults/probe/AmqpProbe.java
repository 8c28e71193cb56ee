package io.millrace.it.faults.probe;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ShutdownSignalException;
import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.faults.testbed.Waits;
import io.millrace.it.faults.workload.AmqpClients;
import java.io.IOException;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/**
 * A connection that only publishes, or only consumes the records of the other probes. It stays at one broker, so a closed
 * connection counts as progress: an application would connect to another broker.
 */
final class AmqpProbe implements Probe {
    private final String queue;
    private final boolean publishes;
    private final Connection connection;
    private final Channel channel;
    private final Arrivals arrivals = new Arrivals();
    private boolean hasWorked;

    AmqpProbe(ForkedCluster cluster, int broker, String queue, boolean publishes) throws IOException, TimeoutException {
        this.queue = queue;
        this.publishes = publishes;
        connection = AmqpClients.connect(cluster, broker);
        channel = connection.createChannel();
        if (publishes) {
            channel.confirmSelect();
        } else {
            channel.basicConsume(queue, true, (tag, delivery) -> arrivals.add(delivery.getBody()), tag -> {});
        }
    }

    @Override
    public void roundTrip(long startNanos, BooleanSupplier running) throws IOException, InterruptedException {
        try {
            if (publishes) {
                channel.basicPublish("", queue, null, Probe.value(startNanos));
                channel.waitForConfirmsOrDie();
            } else {
                while (running.getAsBoolean() && connection.isOpen() && !arrivals.hasOneSince(startNanos)) {
                    Waits.pause(50);
                }
            }
        } catch (IOException | ShutdownSignalException e) {
            if (!hasWorked) {
                throw e;
            }
        }
        if (!hasWorked && !connection.isOpen()) {
            throw new IOException("The connection was closed before the fault", connection.getCloseReason());
        }
        hasWorked = true;
    }

    @Override
    public void close() {
        connection.abort(AmqpClients.TIMEOUT_MILLIS);
    }
}
