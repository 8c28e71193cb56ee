package io.millrace.schemas.registry;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.collect.MapMaker;
import com.google.common.hash.HashCode;
import com.google.common.primitives.Ints;
import io.millrace.broker.name.Namespace;
import io.millrace.schemas.state.RegistryState;
import io.millrace.schemas.state.SchemaSource;
import java.util.Map;
import java.util.function.ToLongFunction;

/**
 * Keeps the most recently used views and parsed schemas. Each kind has its own share of the memory, because a large
 * schema must not evict views, which only a leader can replace. Thread safe.
 */
final class RegistryCache {
    final ParsedSchemas parsed;

    /** An entry is small, and lasts only while a view contains its source. */
    final Map<SchemaSource, HashCode> fingerprints = new MapMaker().weakKeys().makeMap();

    private final Cache<Namespace, RegistryView> views;

    RegistryCache(long maxViewBytes) {
        views = CacheBuilder.newBuilder()
                .concurrencyLevel(1)
                .maximumWeight(maxViewBytes)
                .weigher((Namespace namespace, RegistryView view) ->
                        Ints.saturatedCast(view.state().heapBytes()))
                .build();
        parsed = new ParsedSchemas(maxViewBytes / 2);
    }

    RegistryView view(Namespace namespace) {
        return views.asMap().getOrDefault(namespace, RegistryView.NO_TOPIC);
    }

    void put(Namespace namespace, RegistryView view) {
        views.put(namespace, view);
    }

    long bytes() {
        return sum(RegistryState::heapBytes) + parsed.bytes();
    }

    long sum(ToLongFunction<RegistryState> figure) {
        return views.asMap().values().stream()
                .map(RegistryView::state)
                .mapToLong(figure)
                .sum();
    }
}
