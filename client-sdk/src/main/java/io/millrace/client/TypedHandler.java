package io.millrace.client;

/** A {@link RecordHandler} for typed keys and values. */
@FunctionalInterface
public interface TypedHandler<K, V> {
    void handle(TypedRecord<K, V> record) throws Exception;
}
