package io.millrace.amqp.state;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * The publisher confirms of a channel: its messages are numbered from 1, and confirmed as they are stored. A message
 * takes no memory or time after its confirm, even while an earlier one is still open.
 */
public final class Confirms {
    /** The messages without a result, in ascending order. */
    private final Set<Long> open = new LinkedHashSet<>();

    // The results since the last call of take():
    private List<Long> stored = new ArrayList<>();
    private List<Confirm> refused = new ArrayList<>();

    private long last;

    /**
     * A confirm for the client.
     *
     * @param multiple it holds for all earlier messages, too
     */
    public record Confirm(long number, boolean multiple, boolean isStored) {}

    /** Returns the number of the next message. */
    public long next() {
        open.add(++last);
        return last;
    }

    public void done(long number, boolean isStored) {
        open.remove(number);
        if (isStored) {
            stored.add(number);
        } else {
            refused.add(new Confirm(number, false, false));
        }
    }

    /** Returns the confirms that are due. Refusals come first, since a confirm of several messages may pass them. */
    public List<Confirm> take() {
        List<Confirm> due = refused;
        Collections.sort(stored);
        long firstOpen = open.isEmpty() ? last + 1 : open.iterator().next();
        int joined = -Collections.binarySearch(stored, firstOpen) - 1;
        if (joined > 0) {
            due.add(new Confirm(stored.get(joined - 1), joined > 1, true));
        }
        stored.subList(joined, stored.size()).forEach(number -> due.add(new Confirm(number, false, true)));
        stored = new ArrayList<>();
        refused = new ArrayList<>();
        return due;
    }
}
