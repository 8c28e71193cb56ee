package io.millrace.broker.group;

import io.millrace.broker.name.QualifiedName;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * When the members of classic groups were last heard. The front-end that coordinates these groups knows it. Thread
 * safe.
 */
public final class LastHeard {
    private volatile Function<QualifiedName, CompletableFuture<Map<String, Long>>> source =
            group -> CompletableFuture.completedFuture(Map.of());

    /** @param newSource returns for the name of a group the nanoseconds since each member was heard, by member id */
    public void from(Function<QualifiedName, CompletableFuture<Map<String, Long>>> newSource) {
        source = newSource;
    }

    CompletableFuture<Map<String, Long>> of(QualifiedName group) {
        return source.apply(group);
    }
}
