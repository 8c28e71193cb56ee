package io.millrace.amqp.server;

/** Counts the calls and messages of a connection that wait for the cluster, to find those that last. Not thread safe. */
final class PendingWork {
    private int period;
    private int pending;

    /** The pending work that began before the current period. */
    private int older;

    /** Returns the argument for {@link #end}. */
    int begin() {
        pending++;
        return period;
    }

    void end(int begun) {
        pending--;
        if (begun != period) {
            older--;
        }
    }

    /** Returns whether any work has been pending since the previous call, and starts the next period. */
    boolean isStuck() {
        boolean isStuck = older > 0;
        older = pending;
        period++;
        return isStuck;
    }
}
