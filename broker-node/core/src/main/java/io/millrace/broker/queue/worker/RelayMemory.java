package io.millrace.broker.queue.worker;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.admission.Admission;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reserves a client's memory for the deliveries that another broker sends it through this one. That broker asks before
 * each large message. Small messages come unasked, within the worker's credit, and are charged where there is room.
 * Thread safe.
 */
public final class RelayMemory {
    private final DeliveryWindow window;
    private final LongConsumer reserved;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Map<Long, Reservation> waiting = new HashMap<>();

    /** The memory for messages that have not arrived yet, the oldest first. */
    @GuardedBy("lock")
    private final Map<Long, Reservation> granted = new LinkedHashMap<>();

    @GuardedBy("lock")
    private boolean isClosed;

    /** @param reserved tells the other broker that a request is granted; called on any thread */
    public RelayMemory(DeliveryWindow window, LongConsumer reserved) {
        this.window = window;
        this.reserved = reserved;
    }

    /**
     * Handles a request of the other broker. Called by one thread at a time.
     *
     * @param bytes 0: the request with this id has ended
     */
    public void request(long id, int bytes) {
        if (bytes <= 0) {
            release(id);
            return;
        }
        synchronized (lock) {
            if (isClosed) {
                return;
            }
            waiting.put(id, Reservation.NONE);
        }
        Reservation requested = window.reserve(bytes, Runnable::run, memory -> grant(id, memory));
        boolean isCancelled;
        synchronized (lock) {
            waiting.replace(id, requested);
            isCancelled = isClosed;
        }
        if (isCancelled) {
            requested.close();
        }
    }

    private void grant(long id, Reservation memory) {
        synchronized (lock) {
            if (waiting.remove(id) == null) {
                return;
            }
            granted.put(id, memory);
        }
        reserved.accept(id);
    }

    private void release(long id) {
        Reservation memory;
        synchronized (lock) {
            memory = waiting.containsKey(id) ? waiting.remove(id) : granted.remove(id);
        }
        if (memory != null) {
            memory.close();
        }
    }

    /** Returns the memory of a message that has arrived, and now waits for the client. */
    public Reservation arrived(int bytes) {
        Reservation asked = bytes > Admission.SMALL_BYTES ? takeGranted() : null;
        Reservation memory =
                asked != null ? asked : Objects.requireNonNullElse(window.tryReserve(bytes), Reservation.NONE);
        memory.awaitClient();
        return memory;
    }

    private @Nullable Reservation takeGranted() {
        synchronized (lock) {
            return granted.isEmpty()
                    ? null
                    : granted.remove(granted.keySet().iterator().next());
        }
    }

    /** Releases the memory of messages that will not arrive, since the stream has ended. */
    public void close() {
        List<Reservation> all = new ArrayList<>();
        synchronized (lock) {
            isClosed = true;
            all.addAll(waiting.values());
            all.addAll(granted.values());
            waiting.clear();
            granted.clear();
        }
        all.forEach(Reservation::close);
    }
}
