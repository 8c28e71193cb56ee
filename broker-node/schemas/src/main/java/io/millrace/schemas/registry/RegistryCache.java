package io.millrace.schemas.registry;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.primitives.Ints;
import io.millrace.broker.name.Namespace;
import io.millrace.schemas.avro.AvroSchema;
import io.millrace.schemas.format.InvalidSchemaException;
import io.millrace.schemas.format.ParsedSchema;
import io.millrace.schemas.format.SchemaParser;
import io.millrace.schemas.json.JsonSchema;
import io.millrace.schemas.protobuf.ProtobufSchema;
import io.millrace.schemas.state.RegistryException;
import io.millrace.schemas.state.SchemaResolver;

/**
 * Keeps the most recently used views and parsed schemas within one memory limit. A parsed schema is found by its
 * content, so it is never out of date. Thread safe.
 */
final class RegistryCache {
    /** The estimated memory of a parsed schema, as a multiple of its text. */
    private static final int PARSED_FACTOR = 16;

    private static final int PARSED_BASE_BYTES = 4 << 10;

    private final Cache<Object, Object> entries;

    RegistryCache(long maxBytes) {
        entries = CacheBuilder.newBuilder()
                .concurrencyLevel(1)
                .maximumWeight(maxBytes)
                .weigher(RegistryCache::weigh)
                .build();
    }

    private static int weigh(Object key, Object value) {
        if (key instanceof SchemaResolver.Input input) {
            long length = input.text().length()
                    + input.references().entrySet().stream()
                            .mapToLong(reference -> (long) reference.getKey().length()
                                    + reference.getValue().length())
                            .sum();
            return Ints.saturatedCast(PARSED_BASE_BYTES + PARSED_FACTOR * length);
        }
        return Ints.saturatedCast(((RegistryView) value).state().heapBytes());
    }

    RegistryView view(Namespace namespace) {
        return entries.getIfPresent(namespace) instanceof RegistryView view ? view : RegistryView.NO_TOPIC;
    }

    void put(Namespace namespace, RegistryView view) {
        entries.put(namespace, view);
    }

    /** Failures are cached too, because each record of a topic may name the same invalid schema. */
    ParsedSchema parse(SchemaResolver.Input input) {
        Object result = entries.getIfPresent(input);
        if (result == null) {
            result = parseOrRefuse(input);
            entries.put(input, result);
        }
        if (result instanceof RegistryException invalid) {
            throw invalid;
        }
        return (ParsedSchema) result;
    }

    private static Object parseOrRefuse(SchemaResolver.Input input) {
        SchemaParser parser = switch (input.type()) {
            case AVRO -> AvroSchema::parse;
            case PROTOBUF -> ProtobufSchema::parse;
            case JSON -> JsonSchema::parse;
        };
        try {
            return parser.parse(input.text(), input.references());
        } catch (InvalidSchemaException e) {
            return RegistryException.invalidSchema(String.valueOf(e.getMessage()));
        }
    }

    long bytes() {
        return entries.asMap().entrySet().stream()
                .mapToLong(entry -> weigh(entry.getKey(), entry.getValue()))
                .sum();
    }

    long skippedRecords() {
        return entries.asMap().values().stream()
                .mapToLong(value ->
                        value instanceof RegistryView view ? view.state().skippedRecords() : 0)
                .sum();
    }
}
