package io.millrace.it.faults.probe;

import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.StartAt;
import io.millrace.client.Subscription;
import io.millrace.it.cluster.ForkedCluster;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;

/** Millrace's producer, and a subscription in a group. */
final class NativeProbe implements Probe {
    private final String topic;
    private final MillraceClient client;
    private final Producer producer;
    private final Subscription subscription;
    private final Arrivals arrivals = new Arrivals();

    NativeProbe(ForkedCluster cluster, String topic, String group) {
        this.topic = topic;
        client = Millrace.connect(cluster.credentials()
                .login(ClientConfig.builder())
                .bootstrap(cluster.bootstrap())
                .build());
        producer = client.newProducer();
        subscription = client.subscribe(topic)
                .group(group)
                .from(StartAt.start())
                .handle(record -> arrivals.add(record.value()));
    }

    @Override
    public void roundTrip(long startNanos, BooleanSupplier running) throws InterruptedException, ExecutionException {
        producer.send(ProducerRecord.of(topic, Probe.value(startNanos))).get();
        while (running.getAsBoolean() && !arrivals.hasOneSince(startNanos)) {
            if (subscription.await(Duration.ofMillis(50))) {
                throw new IllegalStateException("The subscription has ended");
            }
        }
    }

    @Override
    public void close() {
        try (client;
                producer) {
            subscription.close();
        }
    }
}
