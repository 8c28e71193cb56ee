package io.millrace.client.transport;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The pending requests on the current stream to a broker. Streams are numbered, so that events of an abandoned stream
 * can be ignored. Not thread safe.
 */
public final class Unanswered<R> {
    private final Map<Long, R> requests = new LinkedHashMap<>();
    private long stream;
    private long nextRequest = 1;

    /** Returns the number of a stream that is being opened, and makes it the current one. */
    public long nextStream() {
        return ++stream;
    }

    /** Adds a request and returns its id. */
    public long add(R request) {
        long id = nextRequest++;
        requests.put(id, request);
        return id;
    }

    /** Removes a request that was not sent. */
    public void remove(long request) {
        requests.remove(request);
    }

    /** Removes and returns the request that has a response; {@code null}: it is not pending any more. */
    public @Nullable R answered(long ofStream, long request) {
        return ofStream == stream ? requests.remove(request) : null;
    }

    /**
     * Called when a stream has ended. Returns its pending requests in the order in which they were sent; empty if the
     * stream was abandoned before.
     */
    public List<R> closed(long ofStream) {
        if (ofStream != stream) {
            return List.of();
        }
        List<R> lost = new ArrayList<>(requests.values());
        requests.clear();
        return lost;
    }

    public boolean isPresent(long ofStream) {
        return ofStream == stream;
    }

    public @Nullable R oldest() {
        return requests.isEmpty() ? null : requests.values().iterator().next();
    }

    public int count() {
        return requests.size();
    }

    public long sum(ToLongFunction<R> measure) {
        return requests.values().stream().mapToLong(measure).sum();
    }

    /** Returns the number of pending requests that match. */
    public long count(Predicate<R> kind) {
        return requests.values().stream().filter(kind).count();
    }
}
