package io.millrace.tiered.model;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/** A thread of a broker. Its tasks run one after another, and may block in the simulation. */
final class ModelThread implements Executor {
    private final Executor pool;
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private @Nullable Thread thread;

    ModelThread(Executor pool) {
        this.pool = pool;
    }

    @Override
    public void execute(Runnable task) {
        if (isIdle()) {
            pool.execute(this::drain);
        }
        tasks.add(task);
    }

    private void drain() {
        thread = Thread.currentThread();
        while (!isIdle()) {
            tasks.element().run();
            tasks.remove();
        }
        thread = null;
    }

    boolean isIdle() {
        return tasks.isEmpty();
    }

    boolean isCurrent() {
        return Thread.currentThread().equals(thread);
    }
}
