package io.millrace.broker.core;

import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Runs one task on an executor, once for each {@link #wake}, and never concurrently. So state that only the task uses
 * needs no lock. Calls of wake during a run cause one more run. The task must not throw. Thread safe.
 */
public final class SerialTask {
    private enum State {
        RESTING,
        RUNNING,
        WANTED_AGAIN
    }

    private final Executor executor;
    private final Runnable task;
    private final AtomicReference<State> state = new AtomicReference<>(State.RESTING);

    public SerialTask(Executor executor, Runnable task) {
        this.executor = executor;
        this.task = task;
    }

    public void wake() {
        State before = state.getAndUpdate(now -> now == State.RESTING ? State.RUNNING : State.WANTED_AGAIN);
        if (before == State.RESTING) {
            executor.execute(this::run);
        }
    }

    private void run() {
        do {
            state.set(State.RUNNING);
            task.run();
        } while (!state.compareAndSet(State.RUNNING, State.RESTING));
    }
}
