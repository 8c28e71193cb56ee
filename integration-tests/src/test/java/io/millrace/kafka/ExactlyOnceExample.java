package io.millrace.kafka;

import java.time.Duration;
import java.util.Locale;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** The example of docs/develop/exactly-once.md. */
final class ExactlyOnceExample {
    private ExactlyOnceExample() {}

    static void process(KafkaConsumer<String, String> consumer, KafkaProducer<String, String> producer, String output) {
        ConsumerRecords<String, String> records = consumer.poll(Duration.ofMillis(100));
        if (records.isEmpty()) {
            return;
        }
        producer.beginTransaction();
        for (ConsumerRecord<String, String> record : records) {
            String result = record.value().toUpperCase(Locale.ROOT);
            var _ = producer.send(new ProducerRecord<>(output, record.key(), result));
        }
        producer.sendOffsetsToTransaction(records.nextOffsets(), consumer.groupMetadata());
        producer.commitTransaction();
    }
}
