package io.millrace.amqp.server;

import io.netty.channel.EventLoop;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * The connections of one event loop that have used up their time slice. One of them continues in each iteration of the
 * loop, so any number of busy connections delay the others by one slice. Used on the event loop.
 */
final class Turns {
    private final EventLoop loop;

    /** At most one entry for each connection. */
    private final Deque<Runnable> waiting = new ArrayDeque<>();

    private boolean isPlanned;

    Turns(EventLoop loop) {
        this.loop = loop;
    }

    void add(Runnable turn) {
        waiting.add(turn);
        plan();
    }

    private void plan() {
        if (!isPlanned && !waiting.isEmpty()) {
            isPlanned = true;
            // Unlike execute(), this lets the loop poll its sockets first.
            var _ = loop.schedule(this::next, 0, TimeUnit.NANOSECONDS);
        }
    }

    private void next() {
        isPlanned = false;
        Runnable turn = waiting.remove();
        plan();
        turn.run();
    }
}
