package io.millrace.objects.format;

import io.millrace.objects.store.DeletedObjects;
import io.millrace.objects.store.ObjectStore;
import io.millrace.objects.store.ObjectStoreException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Adds the repositories of a second store, the <em>source</em>, to those of a cluster's own store. Only locks are written to the
 * source. A repository that is in both is read from the own store. Thread-safe.
 */
public final class CombinedStore implements ObjectStore {
    private final ObjectStore own;
    private final ObjectStore source;

    /** Where each repository was first found. That never changes, because one copy may lack objects of the other. */
    private final Map<String, ObjectStore> locations = new ConcurrentHashMap<>();

    public CombinedStore(ObjectStore own, ObjectStore source) {
        this.own = own;
        this.source = source;
    }

    private static String repository(String key) {
        return key.split("/", 2)[0];
    }

    private ObjectStore readFrom(String key) {
        String id = repository(key);
        for (ObjectStore store : List.of(own, source)) {
            if (!locations.containsKey(id) && Repository.find(store, id).isPresent()) {
                locations.putIfAbsent(id, store);
            }
        }
        return locations.getOrDefault(id, own);
    }

    @SuppressWarnings("ReferenceEquality") // Only the store that this cluster owns may be changed.
    private ObjectStore writeTo(String key) {
        ObjectStore store = readFrom(key);
        if (store != own && !key.startsWith(repository(key) + "/locks/")) {
            throw new ObjectStoreException(
                    ObjectStoreException.Kind.DENIED,
                    "Repository " + repository(key)
                            + " was found only under object-store.source-url, which gets no backups. To continue in "
                            + own + ", run: millrace backup init");
        }
        return store;
    }

    @Override
    public void put(String key, ByteBuffer bytes) {
        writeTo(key).put(key, bytes);
    }

    @Override
    public byte[] get(String key, int maxBytes) {
        return readFrom(key).get(key, maxBytes);
    }

    @Override
    public byte[] get(String key, long position, int length) {
        return readFrom(key).get(key, position, length);
    }

    @Override
    public OptionalLong head(String key) {
        return readFrom(key).head(key);
    }

    @Override
    public List<Entry> page(String folder, String after) {
        return readFrom(folder).page(folder, after);
    }

    @Override
    public List<String> folders() {
        return Stream.concat(own.folders().stream(), source.folders().stream())
                .distinct()
                .sorted()
                .limit(PAGE_SIZE)
                .toList();
    }

    @Override
    public void delete(String key) {
        writeTo(key).delete(key);
    }

    @Override
    public List<String> warnings() {
        return own.warnings();
    }

    @Override
    public DeletedObjects deletedObjects() {
        return own.deletedObjects();
    }

    @Override
    public void close() {
        try (source) {
            own.close();
        }
    }

    @Override
    public String toString() {
        return own + " or " + source;
    }
}
