package io.millrace.storage.index;

import io.millrace.storage.Family;
import org.rocksdb.AbstractEventListener;
import org.rocksdb.FlushJobInfo;
import org.rocksdb.RocksDB;

/**
 * Flushes the shard log before RocksDB writes a table. RocksDB also flushes by itself, when a write buffer is full. It
 * calls this listener on its own thread, after it has chosen the commits to write. Thread safe.
 */
final class FlushOrder extends AbstractEventListener {
    private volatile Runnable logFlush = () -> {};

    FlushOrder() {
        super(EnabledEventCallback.ON_FLUSH_BEGIN);
    }

    void follow(Runnable flush) {
        logFlush = flush;
    }

    void flushLog() {
        logFlush.run();
    }

    /** RocksDB calls this for each family of an atomic flush. Every commit writes its mark to META. */
    @Override
    public void onFlushBegin(RocksDB database, FlushJobInfo flush) {
        if (flush.getColumnFamilyName().equals(Family.META.columnFamily())) {
            try {
                flushLog();
            } catch (RuntimeException | Error e) {
                // The log is closed, or has reported its failure. RocksDB ignores the exceptions of a listener, but it
                // discards the flush of a database that is shutting down.
                database.cancelAllBackgroundWork(/* wait= */ false);
            }
        }
    }
}
