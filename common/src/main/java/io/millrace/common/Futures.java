package io.millrace.common;

import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Interprets the failures of futures. */
public final class Futures {

    private Futures() {}

    /** Returns a failure without the {@link CompletionException} that a dependent stage wraps it in. */
    public static Throwable unwrap(Throwable failure) {
        return failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
    }

    /** As {@link #unwrap}, for a future that may have succeeded. */
    public static @Nullable Throwable unwrapOrNull(@Nullable Throwable failure) {
        return failure == null ? null : unwrap(failure);
    }
}
