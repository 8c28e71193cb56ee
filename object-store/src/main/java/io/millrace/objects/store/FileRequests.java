package io.millrace.objects.store;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.millrace.common.Threads;
import io.millrace.objects.store.ObjectStoreException.Kind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * Runs requests to a file system on other threads, so that the caller can abandon one that hangs. Thread-safe.
 *
 * <p>A system call on a hung mount cannot be cancelled, so an abandoned request counts towards {@link #MAX_RUNNING} until
 * the call returns. Its thread is never interrupted: that would close its channel, which waits for the same call.
 */
final class FileRequests implements AutoCloseable {
    static final int MAX_RUNNING = 32;

    /** An interrupted caller waits this long for the current step, so that a stopped broker changes no more files. */
    private static final Duration LAST_STEP = Duration.ofSeconds(1);

    private final ExecutorService threads = Executors.newCachedThreadPool(Threads.numbered("directory-store"));
    private final Semaphore slots = new Semaphore(MAX_RUNNING, true);
    private final Duration timeout;

    /** @param timeout the maximum time for which a request may make no progress */
    FileRequests(Duration timeout) {
        this.timeout = timeout;
    }

    /** Returns the result of the steps, or throws their exception. The action and the file are used in messages. */
    <T> T run(String action, Path file, FileRequest request, Function<FileRequest, T> steps) {
        try {
            if (!slots.tryAcquire(timeout.toNanos(), NANOSECONDS)) {
                throw new TimeoutException();
            }
            return await(request, start(request, steps));
        } catch (TimeoutException e) {
            String reason = "the file system made no progress for " + timeout.toSeconds()
                    + " s. Check the mount and its server";
            throw failure(Kind.UNAVAILABLE, action, file, reason, e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw failure(Kind.UNAVAILABLE, action, file, "the request was interrupted", e);
        } catch (RejectedExecutionException e) {
            slots.release();
            throw failure(Kind.UNAVAILABLE, action, file, "the store is closed", e);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof Error error) {
                throw error;
            }
            throw e.getCause() instanceof RuntimeException cause ? cause : new IllegalStateException(e);
        }
    }

    private <T> CompletableFuture<T> start(FileRequest request, Function<FileRequest, T> steps) {
        request.nextStep();
        return CompletableFuture.supplyAsync(
                () -> {
                    try {
                        request.nextStep();
                        return steps.apply(request);
                    } finally {
                        slots.release();
                    }
                },
                threads);
    }

    private <T> T await(FileRequest request, CompletableFuture<T> result)
            throws InterruptedException, ExecutionException, TimeoutException {
        while (true) {
            try {
                return result.get(timeout.toNanos() - request.stepNanos(), NANOSECONDS);
            } catch (TimeoutException e) {
                if (request.stepNanos() >= timeout.toNanos()) {
                    request.abandon();
                    throw e;
                }
            } catch (InterruptedException e) {
                request.abandon();
                result.handle((value, failure) -> true)
                        .completeOnTimeout(false, LAST_STEP.toNanos(), NANOSECONDS)
                        .join();
                throw e;
            }
        }
    }

    static ObjectStoreException failure(Kind kind, String action, Path file, String reason, Exception cause) {
        return new ObjectStoreException(
                kind, "Cannot " + action + " " + file + " in the object store: " + reason, cause);
    }

    @Override
    public void close() {
        threads.shutdown();
    }
}
