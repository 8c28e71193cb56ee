package io.millrace.amqp.topology;

import io.millrace.broker.core.Core;
import io.millrace.broker.metadata.replica.MetadataCopy;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.name.Namespace;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/** The exchanges of each namespace that is in use. Its connections share their routing table. Thread safe. */
public final class ExchangesByVhost {
    private final Core core;
    private final MetadataShard metadata;
    private final AmqpQueues queues;
    private final Executor calls;
    private final Map<Namespace, AmqpExchanges> known = new ConcurrentHashMap<>();

    /** @param calls runs calls that block */
    public ExchangesByVhost(Core core, AmqpQueues queues, Executor calls) {
        this(core, core.metadata(), queues, calls);
    }

    private ExchangesByVhost(Core core, MetadataShard metadata, AmqpQueues queues, Executor calls) {
        this.metadata = metadata;
        this.core = core;
        this.queues = queues;
        this.calls = calls;
    }

    /** Returns the exchanges of a copy of the metadata, for a dry run. */
    public ExchangesByVhost on(MetadataCopy copy) {
        return new ExchangesByVhost(core, copy.shard(), queues, Runnable::run);
    }

    public AmqpExchanges of(Namespace namespace) {
        return known.computeIfAbsent(namespace, any -> new AmqpExchanges(namespace, core, metadata, queues, calls));
    }

    /** Forgets the namespaces that no longer exist. To be called now and then. */
    public void tidy() {
        known.keySet().retainAll(core.partitions().image().namespaces().all());
    }
}
