package io.millrace.it.faults.workload;

import com.google.common.base.Throwables;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.faults.testbed.Waits;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.GroupProtocol;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/** Kafka's consume-transform-produce loop. It aborts some transactions, and leaves others open for its next instance. */
public final class KafkaTransactions extends ExactlyOnceCopy {
    public KafkaTransactions(Round round, long seed) {
        super("kafka-transactions", round, seed);
    }

    @Override
    void startCopying() {
        String[] member = KafkaClients.memberSettings(
                testbed, input.name(), oneOf(List.of(GroupProtocol.CLASSIC, GroupProtocol.CONSUMER)));
        startReader(running -> {
            while (running.getAsBoolean()) {
                var producer = KafkaClients.producer(
                        testbed,
                        "transactional.id=" + input.name(),
                        "transaction.timeout.ms=15000",
                        "delivery.timeout.ms=15000",
                        "max.block.ms=15000");
                try (var consumer = KafkaClients.consumer(testbed, member)) {
                    producer.initTransactions();
                    consumer.subscribe(List.of(input.name()));
                    copyUntilCrash(consumer, producer, running);
                } catch (KafkaException e) {
                    testbed.journal().note(this + " restarts after " + Throwables.getRootCause(e));
                } finally {
                    producer.close(Duration.ZERO);
                }
            }
        });
    }

    private void copyUntilCrash(
            KafkaConsumer<byte[], byte[]> consumer, KafkaProducer<byte[], byte[]> producer, BooleanSupplier running) {
        while (running.getAsBoolean()) {
            var records = consumer.poll(KafkaClients.POLL);
            if (records.isEmpty()) {
                continue;
            }
            producer.beginTransaction();
            for (var record : records) {
                for (String output : List.of(left, right)) {
                    var _ = producer.send(KafkaClients.record(output, Flight.parse(record.value())));
                }
            }
            producer.flush();
            producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
            // Most faults and moves should meet an open transaction.
            Waits.pause(random.nextInt(500));
            if (random.nextInt(40) == 0) {
                return;
            } else if (random.nextInt(6) == 0) {
                producer.abortTransaction();
                if (!rewind(consumer, records)) {
                    return;
                }
            } else {
                producer.commitTransaction();
            }
        }
    }

    /** Returns false if the consumer has lost a partition since its poll, as it can with group.protocol=consumer. */
    private boolean rewind(KafkaConsumer<byte[], byte[]> consumer, ConsumerRecords<byte[], byte[]> records) {
        try {
            for (TopicPartition partition : records.partitions()) {
                consumer.seek(partition, records.records(partition).get(0).offset());
            }
            return true;
        } catch (IllegalStateException e) {
            testbed.journal().note(this + " restarts after " + e);
            return false;
        }
    }

    @Override
    void assertInputConsumed(int records) {
        input.assertConsumedBy(input.name());
    }
}
