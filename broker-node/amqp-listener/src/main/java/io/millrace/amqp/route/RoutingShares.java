package io.millrace.amqp.route;

import io.millrace.broker.metadata.exchange.ExchangeSet;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ExchangeChanges;
import io.millrace.broker.metadata.quota.SharedLimit;
import io.millrace.broker.name.Namespace;
import java.util.function.ToLongFunction;

/** Holds a namespace to its shares of the cluster's exchanges, bindings and routing memory. Faults: QUOTA_EXCEEDED. */
public record RoutingShares(ClusterImage image, Namespace namespace) {
    private static final SharedLimit EXCHANGES = new SharedLimit("exchanges", ExchangeChanges.MAX_EXCHANGES);
    private static final SharedLimit BINDINGS = new SharedLimit("bindings", ExchangeChanges.MAX_BINDINGS);
    private static final SharedLimit MEMORY =
            new SharedLimit("bytes of routing keys and arguments", RoutingMemory.MAX_BYTES);

    /** Checks that there is room for an exchange with this {@link RoutingMemory}. */
    public void checkExchange(long bytes) {
        check(EXCHANGES, set -> set.stored().size(), 1);
        checkMemory(bytes);
    }

    /** Checks that there is room for a binding with this {@link RoutingMemory}. */
    public void checkBinding(long bytes) {
        check(BINDINGS, ExchangeSet::bindings, 1);
        checkMemory(bytes);
    }

    private void checkMemory(long bytes) {
        RoutingMemory.check(image.namespaces().exchanges().values(), bytes);
        check(
                MEMORY,
                set -> set.stored().values().stream()
                        .mapToLong(RoutingMemory::of)
                        .sum(),
                bytes);
    }

    private void check(SharedLimit limit, ToLongFunction<ExchangeSet> usage, long more) {
        if (more > 0 && image.hasShares(namespace)) {
            long own = usage.applyAsLong(image.exchanges(namespace));
            limit.check(
                    namespace,
                    own + more,
                    image.namespaces().exchanges().values().stream()
                                    .mapToLong(usage)
                                    .sum()
                            - own);
        }
    }
}
