package io.millrace.amqp.topology;

import io.millrace.broker.core.Core;
import io.millrace.broker.name.Namespace;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;

/** The exchanges of each namespace that is in use. Its connections share their routing table. Thread safe. */
public final class ExchangesByVhost {
    private final Core core;
    private final AmqpQueues queues;
    private final Executor calls;
    private final Map<Namespace, AmqpExchanges> known = new ConcurrentHashMap<>();

    /** @param calls runs calls that block */
    public ExchangesByVhost(Core core, AmqpQueues queues, Executor calls) {
        this.core = core;
        this.queues = queues;
        this.calls = calls;
    }

    public AmqpExchanges of(Namespace namespace) {
        return known.computeIfAbsent(namespace, any -> new AmqpExchanges(namespace, core, queues, calls));
    }

    /** Forgets the namespaces that no longer exist. To be called now and then. */
    public void tidy() {
        known.keySet().retainAll(core.partitions().image().namespaces().all());
    }
}
