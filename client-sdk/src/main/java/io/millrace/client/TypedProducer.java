package io.millrace.client;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends typed keys and values to one topic through a {@link Producer}, which the caller must flush and close. Thread
 * safe.
 */
public final class TypedProducer<K, V> {
    private final Producer producer;
    private final String topic;
    private final Codec<K> keys;
    private final Codec<V> values;

    TypedProducer(Producer producer, String topic, Codec<K> keys, Codec<V> values) {
        this.producer = producer;
        this.topic = topic;
        this.keys = keys;
        this.values = values;
    }

    /** Like {@link Producer#send(ProducerRecord)}. Also throws if the key or value cannot be encoded. */
    public CompletableFuture<RecordMetadata> send(@Nullable K key, @Nullable V value) {
        return producer.send(record(key, value));
    }

    /** Like {@link Producer#send(ProducerRecord, SendCallback)}. */
    public void send(@Nullable K key, @Nullable V value, SendCallback callback) {
        producer.send(record(key, value), callback);
    }

    /**
     * Encodes a record without sending it, so that the caller can add a timestamp, partition or headers and pass it to
     * the {@link Producer}.
     */
    public ProducerRecord record(@Nullable K key, @Nullable V value) {
        return new ProducerRecord(
                topic,
                null,
                null,
                key == null ? null : keys.encode(key),
                value == null ? null : values.encode(value),
                List.of());
    }
}
