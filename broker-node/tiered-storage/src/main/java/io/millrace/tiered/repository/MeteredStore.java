package io.millrace.tiered.repository;

import io.millrace.broker.ops.Metrics;
import io.millrace.objects.store.DeletedObjects;
import io.millrace.objects.store.ObjectStore;
import io.millrace.objects.store.ObjectStoreException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/** Counts and times the requests to an object store. Thread safe. */
public final class MeteredStore implements ObjectStore {
    private enum Operation {
        PUT,
        GET,
        HEAD,
        LIST,
        DELETE
    }

    private enum Result {
        OK,
        MISSING,
        FAILED
    }

    private record Outcome(Operation operation, Result result) {}

    private final ObjectStore store;
    private final LongSupplier nanos;
    private final LongConsumer times;
    private final Map<Outcome, LongAdder> counts = new HashMap<>();

    public MeteredStore(ObjectStore store, Metrics metrics, LongSupplier nanos) {
        this.store = store;
        this.nanos = nanos;
        this.times = metrics.times("millrace.object.store.request", "Duration of a request to the object store");
        for (Operation operation : Operation.values()) {
            for (Result result : Result.values()) {
                LongAdder count = new LongAdder();
                counts.put(new Outcome(operation, result), count);
                metrics.counter(
                        "millrace.object.store.requests",
                        "Requests to the object store",
                        Map.of("operation", label(operation), "result", label(result)),
                        count::sum);
            }
        }
    }

    private static String label(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    private <T> T metered(Operation operation, Supplier<T> request) {
        long began = nanos.getAsLong();
        Result result = Result.FAILED;
        try {
            T response = request.get();
            result = Result.OK;
            return response;
        } catch (ObjectStoreException e) {
            result = e.kind() == ObjectStoreException.Kind.MISSING ? Result.MISSING : Result.FAILED;
            throw e;
        } finally {
            Objects.requireNonNull(counts.get(new Outcome(operation, result))).increment();
            times.accept(nanos.getAsLong() - began);
        }
    }

    @Override
    public void put(String key, ByteBuffer bytes) {
        var _ = metered(Operation.PUT, () -> {
            store.put(key, bytes);
            return key;
        });
    }

    @Override
    public byte[] get(String key, int maxBytes) {
        return metered(Operation.GET, () -> store.get(key, maxBytes));
    }

    @Override
    public byte[] get(String key, long position, int length) {
        return metered(Operation.GET, () -> store.get(key, position, length));
    }

    @Override
    public OptionalLong head(String key) {
        return metered(Operation.HEAD, () -> store.head(key));
    }

    @Override
    public List<Entry> page(String folder, String after) {
        return metered(Operation.LIST, () -> store.page(folder, after));
    }

    @Override
    public List<String> folders() {
        return metered(Operation.LIST, store::folders);
    }

    @Override
    public void delete(String key) {
        var _ = metered(Operation.DELETE, () -> {
            store.delete(key);
            return key;
        });
    }

    @Override
    public List<String> warnings() {
        return store.warnings();
    }

    @Override
    public DeletedObjects deletedObjects() {
        return store.deletedObjects();
    }

    @Override
    public void close() {
        store.close();
    }

    @Override
    public String toString() {
        return store.toString();
    }
}
