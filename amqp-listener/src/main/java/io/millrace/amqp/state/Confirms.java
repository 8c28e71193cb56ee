package io.millrace.amqp.state;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** The publisher confirms of a channel: its messages are numbered from 1, and confirmed as they are stored. */
public final class Confirms {
    private enum State {
        STORED,
        REFUSED,
        TOLD
    }

    /** The results above {@link #storedTo}. */
    private final SortedMap<Long, State> results = new TreeMap<>();

    private long last;
    private long toldTo;

    /** The messages after {@link #toldTo} up to this one are stored. Most results arrive in order, and only raise it. */
    private long storedTo;

    /**
     * A confirm for the client.
     *
     * @param multiple it holds for all earlier messages, too
     */
    public record Confirm(long number, boolean multiple, boolean isStored) {}

    /** Returns the number of the next message. */
    public long next() {
        return ++last;
    }

    public void done(long number, boolean isStored) {
        if (isStored && number == storedTo + 1 && results.isEmpty()) {
            storedTo++;
        } else {
            results.put(number, isStored ? State.STORED : State.REFUSED);
        }
    }

    /** Returns the confirms that are due. Refusals come first, since a confirm of several messages may pass them. */
    public List<Confirm> take() {
        List<Confirm> due = new ArrayList<>();
        results.replaceAll((number, state) -> {
            if (state == State.REFUSED) {
                due.add(new Confirm(number, false, false));
                return State.TOLD;
            }
            return state;
        });
        long lastStored = storedTo;
        long stored = storedTo - toldTo;
        toldTo = storedTo;
        while (!results.isEmpty() && results.firstKey() == toldTo + 1) {
            toldTo++;
            if (results.remove(toldTo) == State.STORED) {
                lastStored = toldTo;
                stored++;
            }
        }
        storedTo = toldTo;
        if (stored > 0) {
            due.add(new Confirm(lastStored, stored > 1, true));
        }
        results.replaceAll((number, state) -> {
            if (state == State.STORED) {
                due.add(new Confirm(number, false, true));
            }
            return State.TOLD;
        });
        return due;
    }
}
