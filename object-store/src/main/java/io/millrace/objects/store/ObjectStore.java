package io.millrace.objects.store;

import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.OptionalLong;

/**
 * Immutable objects with strongly consistent reads and listings. Thread-safe. Every call blocks, and fails with an
 * {@link ObjectStoreException}. It ends when the store makes no progress. It is repeated only after a transient error
 * of a server.
 *
 * <p>A key consists of names separated by slashes. A name has letters, digits, {@code -} and {@code .}, and does not
 * begin with a dot.
 */
public interface ObjectStore extends AutoCloseable {
    /** The most objects in a page of a listing. */
    int PAGE_SIZE = 1000;

    /**
     * An object in a listing.
     *
     * @param archived whether its storage class allows reads only after a retrieval
     */
    record Entry(String key, long size, boolean archived) {
        public Entry(String key, long size) {
            this(key, size, false);
        }
    }

    /**
     * Stores the remaining bytes of the buffer, atomically and durably, and leaves its position unchanged. After a
     * failure the object may exist or still appear; the call can be repeated with the same bytes.
     */
    void put(String key, ByteBuffer bytes);

    /** Returns a whole object. Fails with MISSING, or with DAMAGED if it has more than {@code maxBytes}. */
    byte[] get(String key, int maxBytes);

    /** Returns exactly {@code length} bytes. Fails with MISSING, or with DAMAGED if the object ends before them. */
    byte[] get(String key, long position, int length);

    /** Returns the size of an object; empty if it does not exist. */
    OptionalLong head(String key);

    /**
     * Returns the first objects directly in a folder, sorted by key. A page with fewer than {@link #PAGE_SIZE} is the
     * last one.
     *
     * @param folder without a slash at its end
     * @param after only greater keys are returned; empty: all
     */
    List<Entry> page(String folder, String after);

    /** Returns the sorted names of the first {@link #PAGE_SIZE} folders at the top of the store. */
    List<String> folders();

    /** Deletes an object, if it exists. */
    void delete(String key);

    /** Returns the settings of the store that endanger backups or erasures, as sentences for an operator. */
    List<String> warnings();

    /** Reads the settings of the store that keep deleted objects. */
    default DeletedObjects deletedObjects() {
        return DeletedObjects.NOT_KEPT;
    }

    @Override
    void close();

    /** Returns all pages of a listing. They are requested as the iterator advances. */
    default Iterator<Entry> list(String folder, String after) {
        return new Listing(this, folder, after);
    }
}
