package io.millrace.tiered.model;

import io.millrace.broker.queue.state.PriorityIndex.Entry;
import io.millrace.objects.store.ObjectStore;
import io.millrace.objects.store.ObjectStoreException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;

/** An object store in memory, without faults. */
class MemoryStore implements ObjectStore {
    private final NavigableMap<String, byte[]> objects;

    MemoryStore() {
        objects = new TreeMap<>();
    }

    /** Creates another client of the same objects. */
    MemoryStore(MemoryStore other) {
        objects = other.objects;
    }

    final boolean has(String key) {
        return objects.containsKey(key);
    }

    @Override
    public void put(String key, ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.duplicate().get(copy);
        objects.put(key, copy);
    }

    @Override
    public byte[] get(String key, int maxBytes) {
        byte[] bytes = objects.get(key);
        if (bytes == null) {
            throw ObjectStoreException.missing(key);
        }
        return bytes;
    }

    @Override
    public byte[] get(String key, long position, int length) {
        return Arrays.copyOfRange(get(key, Integer.MAX_VALUE), (int) position, (int) position + length);
    }

    @Override
    public OptionalLong head(String key) {
        byte[] bytes = objects.get(key);
        return bytes == null ? OptionalLong.empty() : OptionalLong.of(bytes.length);
    }

    @Override
    public List<Entry> page(String folder, String after) {
        return objects.subMap(after.isEmpty() ? folder : after, false, folder + "/~", false).entrySet().stream()
                .limit(PAGE_SIZE)
                .map(object -> new Entry(object.getKey(), object.getValue().length))
                .toList();
    }

    @Override
    public List<String> folders() {
        return objects.keySet().stream()
                .map(key -> key.split("/")[0])
                .distinct()
                .toList();
    }

    @Override
    public void delete(String key) {
        objects.remove(key);
    }

    @Override
    public List<String> warnings() {
        return List.of();
    }

    @Override
    public void close() {}
}
