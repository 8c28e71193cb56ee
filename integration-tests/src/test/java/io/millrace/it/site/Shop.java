package io.millrace.it.site;

import io.millrace.client.QueueWorker;
import io.millrace.it.load.Meanwhile;
import io.millrace.it.load.Pace;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;

/** An application at one site: a producer that commits and aborts transactions, and a worker. Its values are unique. */
final class Shop implements AutoCloseable {
    static final String TOPIC = "orders";
    static final String QUEUE = "jobs";
    static final int PARTITIONS = 3;

    /** The values of the transactions whose commit was acknowledged. */
    final Set<String> committed = ConcurrentHashMap.newKeySet();

    final Queue<String> delivered = new ConcurrentLinkedQueue<>();
    private final Site site;
    private final QueueWorker worker;
    private final Meanwhile producer;

    /** @param name begins each value */
    Shop(Site site, String name) {
        this.site = site;
        worker = site.client().work(QUEUE).handle(message -> delivered.add(Site.text(message)));
        producer = Meanwhile.run("shop", goesOn -> produce(name, Pace.of(goesOn)));
    }

    private void produce(String name, BooleanSupplier goesOn) {
        for (int number = 0; goesOn.getAsBoolean(); ) {
            try (KafkaProducer<String, String> transactions = site.transactionalProducer()) {
                while (goesOn.getAsBoolean()) {
                    committed.addAll(transact(transactions, name + " " + ++number, number % 3 != 0));
                }
            } catch (KafkaException expected) {
                // A broker was killed. The next producer ends the transaction.
            }
        }
    }

    /** Writes to every partition, and returns the committed values. */
    static List<String> transact(KafkaProducer<String, String> producer, String name, boolean commits) {
        List<String> values = IntStream.range(0, 2 * PARTITIONS)
                .mapToObj(i -> name + (commits ? " committed " : " aborted ") + i)
                .toList();
        producer.beginTransaction();
        for (int i = 0; i < values.size(); i++) {
            var _ = producer.send(new ProducerRecord<>(TOPIC, i % PARTITIONS, values.get(i), values.get(i)));
        }
        producer.flush();
        if (!commits) {
            producer.abortTransaction();
            return List.of();
        }
        producer.commitTransaction();
        return values;
    }

    /** Writes an aborted and a committed transaction, and returns the committed values. */
    static List<String> write(Site site, String name) {
        try (KafkaProducer<String, String> producer = site.transactionalProducer()) {
            transact(producer, name, false);
            return transact(producer, name, true);
        }
    }

    /** Stops the producer, and then the worker when it has finished all messages. */
    void finish() {
        producer.finish();
        site.transactionalProducer().close();
        site.awaitPending(QUEUE, 0);
        worker.close();
    }

    @Override
    public void close() {
        producer.close();
        worker.close();
    }
}
