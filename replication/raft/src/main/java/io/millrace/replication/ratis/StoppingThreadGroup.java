package io.millrace.replication.ratis;

import io.millrace.storage.FailStop;
import org.jspecify.annotations.Nullable;

/** The group of Ratis' threads. An uncaught error on any of them stops the node. Thread safe. */
final class StoppingThreadGroup extends ThreadGroup {
    private volatile @Nullable FailStop failStop;

    StoppingThreadGroup(FailStop failStop) {
        super("raft");
        this.failStop = failStop;
    }

    @Override
    public void uncaughtException(Thread thread, Throwable cause) {
        FailStop running = failStop;
        if (running == null) {
            super.uncaughtException(thread, cause);
        } else {
            running.fail("uncaught error in Raft thread " + thread.getName(), cause);
        }
    }

    /** Drops the reference to the stopped node, which a thread that ends late would otherwise keep in memory. */
    void release() {
        failStop = null;
    }
}
