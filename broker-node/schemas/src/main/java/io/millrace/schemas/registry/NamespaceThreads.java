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

    public NamespaceThreads(Executor pool, int threadsPerNamespace) {
        shares = CacheBuilder.newBuilder()
                .weakValues()
                .build(CacheLoader.from(() -> new FairExecutor(pool, threadsPerNamespace)));
    }

    public Executor of(Namespace namespace) {
        return shares.getUnchecked(namespace).newQueue();
    }
}
