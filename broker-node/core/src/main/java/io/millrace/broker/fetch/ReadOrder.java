package io.millrace.broker.fetch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Remembers where the full responses of one client ended, so that its next fetch begins there. No partition starves, even
 * if the client always lists them in the same order. Thread safe.
 */
final class ReadOrder {
    /** A client may have this many fetches of different partitions in flight. */
    private static final int MAX_STOPS = 16;

    @GuardedBy("this")
    private final Deque<FetchQuery.Part> stops = new ArrayDeque<>();

    @GuardedBy("this")
    private FetchQuery.@Nullable Key previous;

    /** Records a fetch of at least one part, and returns whether it omits the first part of the one recorded before. */
    synchronized boolean switchTo(List<FetchQuery.Part> parts) {
        FetchQuery.Key before = previous;
        previous = parts.get(0).key();
        return before != null && parts.stream().map(FetchQuery.Part::key).noneMatch(before::equals);
    }

    /** Returns the index of the part to read first. */
    synchronized int first(List<FetchQuery.Part> parts) {
        for (FetchQuery.Part stop : stops) {
            for (int i = 0; i < parts.size(); i++) {
                if (stop.key().equals(parts.get(i).key())) {
                    return i;
                }
            }
        }
        return 0;
    }

    /** @param unread the first part for which the response had no room; null if it had room for all */
    synchronized void advance(List<FetchQuery.Part> parts, FetchQuery.@Nullable Part unread) {
        stops.removeIf(stop -> parts.stream().map(FetchQuery.Part::key).anyMatch(stop.key()::equals));
        if (unread != null) {
            if (stops.size() == MAX_STOPS) {
                stops.remove();
            }
            stops.add(unread);
        }
    }
}
