package io.millrace.broker.access;

import com.google.common.base.Throwables;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A change that a caller has the right to make. Runs it, and then reports its content and its result to the audit log.
 * Immutable.
 *
 * <pre>{@code caller.change(Operation.DELETE, Resource.topic(name)).with("trim to " + start).run(() -> ...);}</pre>
 */
public final class Change {
    private final Caller caller;
    private final List<Part> parts;

    /** One line of the audit log. */
    private record Part(Operation operation, Resource resource, String detail) {}

    Change(Caller caller, Operation operation, Resource resource) {
        this(caller, List.of(new Part(operation, resource, "")));
    }

    private Change(Caller caller, List<Part> parts) {
        this.caller = caller;
        this.parts = parts;
    }

    /** Returns the change with a description of its content, which must contain no secret. */
    public Change with(String detail) {
        return withEach(List.of(detail));
    }

    /** Returns the change with several parts, each of which gets a line of its own. */
    public Change withEach(List<String> details) {
        return new Change(
                caller,
                parts.stream()
                        .flatMap(
                                part -> details.stream().map(each -> new Part(part.operation(), part.resource(), each)))
                        .toList());
    }

    /** Returns this change and another one of the same caller as one, which has one result. */
    public Change and(Change other) {
        return new Change(
                caller, Stream.concat(parts.stream(), other.parts.stream()).toList());
    }

    /** Makes the change on this thread. */
    public void run(Runnable work) {
        var _ = get(() -> {
            work.run();
            return true;
        });
    }

    /** Makes the change on this thread, and returns its result. */
    public <T> T get(Supplier<T> work) {
        T result = attempt(work);
        report(null);
        return result;
    }

    /**
     * Makes a change whose items succeed or fail separately. Each result gets a line, with its detail after that of the
     * change. Without any result, the change counts as failed.
     */
    public <T> T getItems(Supplier<T> work, Function<T, List<Audit.Result>> items) {
        T result = attempt(work);
        reportItems(items.apply(result));
        return result;
    }

    /** As {@link #getItems}, without blocking. */
    public <T> CompletableFuture<T> startItems(
            Supplier<CompletableFuture<T>> work, Function<T, List<Audit.Result>> items) {
        return attempt(work).whenComplete((result, failure) -> {
            if (failure == null) {
                reportItems(items.apply(result));
            } else {
                report(failure);
            }
        });
    }

    /** Starts the change. The returned future completes after the audit log has the result. */
    public <T> CompletableFuture<T> start(Supplier<? extends CompletableFuture<T>> work) {
        return attempt(work).whenComplete((result, failure) -> report(failure));
    }

    private <T> T attempt(Supplier<T> work) {
        try {
            return work.get();
        } catch (RuntimeException e) {
            report(e);
            throw e;
        }
    }

    private void report(@Nullable Throwable failure) {
        Fault fault = failure == null ? null : faultOf(failure);
        reportItems(List.of(failure != null && fault == null ? Audit.Result.failed("") : Audit.Result.of("", fault)));
    }

    private void reportItems(List<Audit.Result> items) {
        for (Audit.Result item : items.isEmpty() ? List.of(Audit.Result.failed("nothing was changed")) : items) {
            for (Part part : parts) {
                String detail = item.detail().isEmpty() ? part.detail() : part.detail() + ": " + item.detail();
                caller.report(
                        part.operation(), part.resource(), new Audit.Result(item.outcome(), detail, item.error()));
            }
        }
    }

    private static @Nullable Fault faultOf(Throwable failure) {
        return Throwables.getCausalChain(failure).stream()
                .filter(FaultException.class::isInstance)
                .map(cause -> ((FaultException) cause).fault())
                .findFirst()
                .orElse(null);
    }
}
