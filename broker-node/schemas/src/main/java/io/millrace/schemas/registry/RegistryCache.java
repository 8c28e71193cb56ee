package io.millrace.schemas.registry;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.cache.Weigher;
import com.google.common.primitives.Ints;
import io.millrace.broker.name.Namespace;
import io.millrace.schemas.avro.AvroSchema;
import io.millrace.schemas.format.InvalidSchemaException;
import io.millrace.schemas.format.ParsedSchema;
import io.millrace.schemas.format.SchemaParser;
import io.millrace.schemas.json.JsonSchema;
import io.millrace.schemas.protobuf.ProtobufSchema;
import io.millrace.schemas.state.RegistryException;
import io.millrace.schemas.state.RegistryState;
import io.millrace.schemas.state.SchemaResolver;
import java.util.function.ToLongFunction;

/**
 * Keeps the most recently used views and parsed schemas. Each kind has its own share of the memory, because a large
 * schema must not evict views, which only a leader can replace. A parsed schema is found by its content, so it is
 * never out of date. Thread safe.
 */
final class RegistryCache {
    /** The estimated memory of a parsed schema, as a multiple of its text. */
    private static final int PARSED_FACTOR = 16;

    private static final int PARSED_BASE_BYTES = 4 << 10;

    private final Cache<Namespace, RegistryView> views;
    private final Cache<SchemaResolver.Input, Object> parsed;

    RegistryCache(long maxViewBytes) {
        views = bounded(
                maxViewBytes,
                (namespace, view) -> Ints.saturatedCast(view.state().heapBytes()));
        parsed = bounded(maxViewBytes / 2, (input, result) -> weigh(input));
    }

    private static <K, V> Cache<K, V> bounded(long maxBytes, Weigher<K, V> weigher) {
        return CacheBuilder.newBuilder()
                .concurrencyLevel(1)
                .maximumWeight(maxBytes)
                .weigher(weigher)
                .build();
    }

    private static int weigh(SchemaResolver.Input input) {
        long length = input.text().length();
        for (var reference : input.references().entrySet()) {
            length += (long) reference.getKey().length() + reference.getValue().length();
        }
        return Ints.saturatedCast(PARSED_BASE_BYTES + PARSED_FACTOR * length);
    }

    RegistryView view(Namespace namespace) {
        return views.asMap().getOrDefault(namespace, RegistryView.NO_TOPIC);
    }

    void put(Namespace namespace, RegistryView view) {
        views.put(namespace, view);
    }

    /** Failures are cached too, because each record of a topic may name the same invalid schema. */
    ParsedSchema parse(SchemaResolver.Input input) {
        Object result = parsed.getIfPresent(input);
        if (result == null) {
            result = parseOrRefuse(input);
            parsed.put(input, result);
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
        return sum(RegistryState::heapBytes)
                + parsed.asMap().keySet().stream()
                        .mapToLong(RegistryCache::weigh)
                        .sum();
    }

    long sum(ToLongFunction<RegistryState> figure) {
        return views.asMap().values().stream()
                .map(RegistryView::state)
                .mapToLong(figure)
                .sum();
    }
}
