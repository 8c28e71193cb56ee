package io.millrace.schemas.registry;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.millrace.broker.admission.FairExecutor;
import io.millrace.broker.name.Namespace;
import java.util.concurrent.Executor;

/** Limits the threads of a pool that one namespace can occupy. Thread safe. */
public final class NamespaceThreads {
    /** An entry lasts while it has tasks, because the pool then refers to it. */
    private final LoadingCache<Namespace, FairExecutor> shares;

    private final Executor pool;

    public NamespaceThreads(Executor pool, int threadsPerNamespace) {
        this.pool = pool;
        shares = CacheBuilder.newBuilder()
                .weakValues()
                .build(CacheLoader.from(() -> new FairExecutor(pool, threadsPerNamespace)));
    }

    /** Returns separate shares of the same pool. */
    NamespaceThreads withLimit(int threadsPerNamespace) {
        return new NamespaceThreads(pool, threadsPerNamespace);
    }

    public Executor of(Namespace namespace) {
        return shares.getUnchecked(namespace).newQueue();
    }
}
