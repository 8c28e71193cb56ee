package io.millrace.client;

import java.util.ArrayList;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies records that have failed permanently to a dead-letter topic, with their origin and the error. A record is
 * settled when its copy is acknowledged. Thread safe.
 */
record DeadLetters(Producer producer, String topic) implements PoisonPolicy {
    static final String ORIGIN = "millrace-dead-origin";
    static final String ATTEMPTS = "millrace-dead-attempts";
    static final String ERROR = "millrace-dead-error";
    private static final Logger LOG = LoggerFactory.getLogger(DeadLetters.class);

    @Override
    public boolean isSettled(ConsumerRecord record, Throwable error, int attempts) throws Exception {
        List<Header> headers = new ArrayList<>(record.headers());
        headers.add(Header.of(ORIGIN, record.topicPartition() + "/" + record.offset()));
        headers.add(Header.of(ATTEMPTS, Integer.toString(attempts)));
        headers.add(Header.of(ERROR, Settling.words(error)));
        RecordMetadata copy = producer.send(ProducerRecord.of(topic, record.key(), record.value())
                        .atTime(record.timestampMillis())
                        .withHeaders(headers))
                .get();
        LOG.warn(
                "Record in {} at offset {} failed {} times and was dead-lettered to {}/{} at offset {}",
                record.topicPartition(),
                record.offset(),
                attempts,
                topic,
                copy.partition(),
                copy.offset(),
                error);
        return true;
    }
}
