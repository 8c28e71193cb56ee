package io.millrace.amqp.state;

import io.millrace.amqp.wire.AmqpException;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The messages that a channel has delivered and that are not acked, by delivery tag.
 *
 * @param <T> what is known of a message
 */
public final class UnackedTags<T> {
    private final Map<Long, T> unacked = new TreeMap<>();

    private long last;

    /** Returns the next delivery tag, without a message: it needs no ack. */
    public long skip() {
        return ++last;
    }

    /** Returns the delivery tag of a message that needs an ack. */
    public long add(T message) {
        unacked.put(++last, message);
        return last;
    }

    /**
     * Removes the messages that an ack or a nack refers to.
     *
     * @param multiple all messages up to the tag; with tag 0 all messages
     * @throws AmqpException if the tag is unknown
     */
    public List<T> take(long tag, boolean multiple) {
        return multiple ? List.copyOf(takeTagged(tag, true).values()) : List.of(takeOne(tag));
    }

    private T takeOne(long tag) {
        T message = unacked.remove(tag);
        if (message == null) {
            throw unknown(tag);
        }
        return message;
    }

    /** Removes messages as {@link #take} does, and returns them by their tags, in order. */
    public Map<Long, T> takeTagged(long tag, boolean multiple) {
        if (!multiple) {
            return Map.of(tag, takeOne(tag));
        }
        if (tag < 0 || tag > last) {
            throw unknown(tag);
        }
        Map<Long, T> taken = new LinkedHashMap<>();
        Iterator<Map.Entry<Long, T>> each = unacked.entrySet().iterator();
        while (each.hasNext()) {
            Map.Entry<Long, T> next = each.next();
            if (tag > 0 && next.getKey() > tag) {
                break;
            }
            taken.put(next.getKey(), next.getValue());
            each.remove();
        }
        if (taken.isEmpty() && tag > 0) {
            throw unknown(tag);
        }
        return taken;
    }

    private static AmqpException unknown(long tag) {
        return AmqpException.preconditionFailed("unknown delivery tag " + Long.toUnsignedString(tag));
    }

    /** Adds messages again that were taken. */
    public void restore(Map<Long, T> taken) {
        unacked.putAll(taken);
    }

    public List<T> takeAll() {
        List<T> all = List.copyOf(unacked.values());
        unacked.clear();
        return all;
    }

    public Collection<T> all() {
        return unacked.values();
    }
}
