package io.millrace.storage.index;

import org.rocksdb.Cache;
import org.rocksdb.LRUCache;
import org.rocksdb.RocksDB;
import org.rocksdb.WriteBufferManager;

/**
 * Native memory that all indexes of a process share: one budget for memtables and cached blocks. Memtables are charged
 * to the cache, so that a burst of writes evicts blocks instead of increasing the total. Thread safe. Close it after
 * the last index.
 */
public final class IndexMemory implements AutoCloseable {
    static {
        RocksDB.loadLibrary();
    }

    /**
     * The share of the cache reserved for index and filter blocks, equal to RocksDB's own default. The default of the
     * Java class is zero, so that a scan of rows would evict the blocks that every read needs.
     */
    private static final double HIGH_PRIORITY_PART = 0.5;

    private final Cache cache;
    private final WriteBufferManager writeBuffers;

    /**
     * @param memtableBytes limit above which the next index that writes flushes its memtables
     * @param cacheBytes for data, index and filter blocks
     */
    public IndexMemory(long memtableBytes, long cacheBytes) {
        if (memtableBytes < 1 << 20 || cacheBytes < 1 << 20) {
            throw new IllegalArgumentException(
                    "memtableBytes " + memtableBytes + " and cacheBytes " + cacheBytes + " must be at least 1 MiB");
        }
        // The cache has 4 shards, to reduce lock contention between readers. Its limit is soft, so a read never fails
        // because the cache is full.
        cache = new LRUCache(memtableBytes + cacheBytes, 2, false, HIGH_PRIORITY_PART);
        writeBuffers = new WriteBufferManager(memtableBytes, cache);
    }

    /** Returns a budget of 32 MiB of memtables and 32 MiB of cache. */
    public static IndexMemory small() {
        return of(64L << 20);
    }

    /** Returns a budget of which memtables may use half. */
    public static IndexMemory of(long bytes) {
        return new IndexMemory(bytes / 2, bytes / 2);
    }

    /** Returns the bytes in use by memtables and cached blocks; 0 after {@link #close}. */
    public synchronized long usedBytes() {
        return cache.isOwningHandle() ? cache.getUsage() : 0; // RocksDB does not check whether the cache still exists
    }

    Cache cache() {
        return cache;
    }

    WriteBufferManager writeBuffers() {
        return writeBuffers;
    }

    @Override
    public synchronized void close() {
        writeBuffers.close();
        cache.close();
    }
}
