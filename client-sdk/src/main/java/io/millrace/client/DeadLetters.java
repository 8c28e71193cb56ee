package io.millrace.client;

import io.millrace.error.ErrorCode;
import io.millrace.record.Compression;
import io.millrace.record.DeadLetterHeaders;
import io.millrace.record.ReservedHeaders;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies records that have failed permanently to a dead-letter topic, with their origin and the error. A record is
 * settled when its copy is acknowledged. A copy omits or renames what would let a broker refuse it, although it has
 * accepted the original. Thread safe.
 */
final class DeadLetters implements PoisonPolicy, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DeadLetters.class);
    private static final String ERROR = "millrace-dead-error";

    /** These headers could refuse, drop or delay a copy, so it has them under the prefix of dead letters. */
    private static final Set<String> INSTRUCTIONS =
            Set.of(ReservedHeaders.MESSAGE_ID, ReservedHeaders.DELAY_MILLIS, ReservedHeaders.TTL_MILLIS);

    /** A broker with default settings answers a batch of this size, so the topic's limit decides instead of the client's. */
    private static final int PLAIN_BYTES = 16 << 20;

    private static final int BYTES_BEFORE_COMPRESSION = 64 << 20;

    private final MillraceClient client;
    private final String topic;
    private final Producer producer;

    DeadLetters(MillraceClient client, String topic) {
        this.client = client;
        this.topic = topic;
        ProducerConfig config = client.config().producer();
        this.producer = client.newProducer(config.toBuilder()
                .maxBatchBytes(Math.max(config.maxBatchBytes(), PLAIN_BYTES))
                .build());
    }

    @Override
    public boolean isSettled(ConsumerRecord record, Throwable error, int attempts) throws Exception {
        Header origin = Header.of(DeadLetterHeaders.ORIGIN, record.topicPartition() + "/" + record.offset());
        ProducerRecord whole = copy(
                record,
                List.of(
                        origin,
                        Header.of(DeadLetterHeaders.ATTEMPTS, Integer.toString(attempts)),
                        Header.of(ERROR, Settling.words(error))));
        RecordMetadata copy = sendIfFits(producer, whole);
        if (copy == null) {
            copy = sendCompressedIfFits(whole);
        }
        if (copy == null) {
            copy = sendIfFits(producer, copy(record, List.of(origin)));
        }
        if (copy == null) {
            copy = producer.send(copy(record, List.of())).get();
        }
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

    private ProducerRecord copy(ConsumerRecord record, List<Header> added) {
        // Kafka's producers can write a record without a timestamp.
        Long timestamp = record.timestampMillis() < 0 ? null : record.timestampMillis();
        long priorities = record.headers().stream()
                .filter(header -> header.key().equals(ReservedHeaders.PRIORITY))
                .count();
        List<Header> headers = Stream.concat(
                        record.headers().stream().map(header -> withoutEffect(header, priorities)), added.stream())
                .toList();
        return new ProducerRecord(topic, null, timestamp, record.key(), record.value(), headers);
    }

    private static Header withoutEffect(Header header, long priorities) {
        boolean isAmbiguous = priorities > 1 && header.key().equals(ReservedHeaders.PRIORITY);
        return INSTRUCTIONS.contains(header.key())
                        || isAmbiguous
                        || ReservedHeaders.problem(header.key(), header.value()) != null
                ? new Header(header.key().replace("millrace-", DeadLetterHeaders.PREFIX), header.value())
                : header;
    }

    /** The original may have met its topic's limit only after compression. */
    private @Nullable RecordMetadata sendCompressedIfFits(ProducerRecord letter)
            throws InterruptedException, ExecutionException {
        try (Producer compressing = client.newProducer(client.config().producer().toBuilder()
                .compression(Compression.GZIP)
                .maxBatchBytes(BYTES_BEFORE_COMPRESSION)
                .build())) {
            return sendIfFits(compressing, letter);
        }
    }

    /** Returns null if the letter is too large. */
    private static @Nullable RecordMetadata sendIfFits(Producer sender, ProducerRecord letter)
            throws InterruptedException, ExecutionException {
        try {
            return sender.send(letter).get();
        } catch (MillraceException | ExecutionException e) {
            Throwable failure = e instanceof ExecutionException ? e.getCause() : e;
            if (failure instanceof MillraceException refusal
                    && (refusal.code() == ErrorCode.BATCH_TOO_LARGE
                            || refusal.code() == ErrorCode.BATCH_EXPANDS_TOO_FAR)) {
                return null;
            }
            throw e;
        }
    }

    @Override
    public void close() {
        producer.close();
    }
}
