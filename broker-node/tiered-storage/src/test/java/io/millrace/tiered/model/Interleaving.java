package io.millrace.tiered.model;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Interleaves blocking code deterministically. Each activity has a thread, but only the caller of {@link #step} or one
 * activity runs at a time.
 */
final class Interleaving implements AutoCloseable {
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final List<Activity> activities = new ArrayList<>();
    private final Semaphore returned = new Semaphore(0);
    private @Nullable Activity running;
    private @Nullable Throwable failure;
    private long steps;

    private static final class Activity {
        final Semaphore turn = new Semaphore(0);
        long dueStep;
    }

    /** The work begins with the next step. */
    void start(Runnable work) {
        Activity activity = new Activity();
        activities.add(activity);
        threads.execute(() -> {
            try {
                awaitTurn(activity);
                work.run();
            } catch (RuntimeException | Error e) {
                failure = e;
            } finally {
                activities.remove(activity);
                returned.release();
            }
        });
    }

    /** Suspends the calling activity. It has no effect outside an activity. */
    void pause(int forSteps) {
        Activity activity = running;
        if (activity != null) {
            activity.dueStep = steps + forSteps;
            returned.release();
            awaitTurn(activity);
        }
    }

    /** Runs each activity that is due until it pauses or ends, and then the check. Throws if an activity does. */
    void step(Runnable check) {
        steps++;
        for (Activity activity : List.copyOf(activities)) {
            if (activity.dueStep <= steps) {
                resume(activity);
                if (failure != null) {
                    throw new AssertionError(failure.getMessage(), failure);
                }
                check.run();
            }
        }
    }

    private void resume(Activity activity) {
        running = activity;
        activity.turn.release();
        returned.acquireUninterruptibly();
        running = null;
    }

    private void awaitTurn(Activity activity) {
        activity.turn.acquireUninterruptibly();
        if (threads.isShutdown()) {
            throw new CancellationException();
        }
    }

    @Override
    public void close() {
        threads.shutdown();
        while (!activities.isEmpty()) {
            resume(activities.get(0));
        }
    }
}
