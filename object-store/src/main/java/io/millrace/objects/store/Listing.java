package io.millrace.objects.store;

import io.millrace.objects.store.ObjectStore.Entry;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;

/** Iterates over a folder, with one page in memory. Not thread-safe. */
final class Listing implements Iterator<Entry> {
    private final ObjectStore store;
    private final String folder;
    private String after;
    private Iterator<Entry> page = Collections.emptyIterator();
    private boolean lastPage;

    Listing(ObjectStore store, String folder, String after) {
        this.store = store;
        this.folder = folder;
        this.after = after;
    }

    @Override
    public boolean hasNext() {
        if (!page.hasNext() && !lastPage) {
            List<Entry> entries = store.page(folder, after);
            lastPage = entries.size() < ObjectStore.PAGE_SIZE;
            page = entries.iterator();
        }
        return page.hasNext();
    }

    @Override
    public Entry next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        Entry entry = page.next();
        after = entry.key();
        return entry;
    }
}
