package io.millrace.amqp.manage;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Declaration;
import io.millrace.amqp.server.Rights;
import io.millrace.amqp.server.Services;
import io.millrace.amqp.topology.AmqpExchanges;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.name.QualifiedName;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Checks each change as if the earlier ones had been made, and stores nothing. Thread safe. */
final class PreviewedChanges implements TopologyChanges {
    private final Services services;
    private final Map<QualifiedName, ExchangeEntry> newExchanges = new HashMap<>();
    private final Map<QualifiedName, Declaration> newQueues = new HashMap<>();

    PreviewedChanges(Services services) {
        this.services = services;
    }

    @Override
    public boolean declareExchange(Caller caller, ClientMethod.ExchangeDeclare method) {
        return check(caller, method, () -> {
            AmqpExchanges exchanges = services.exchanges().of(caller.namespace());
            ExchangeEntry known = exchange(caller, method.exchange());
            ExchangeEntry entry = exchanges.checkDeclare(method, known);
            if (known == null) {
                Rights.check(caller, Rights.ofCreation(method));
                newExchanges.put(caller.qualify(entry.name()), entry);
            }
            return known == null;
        });
    }

    private @Nullable ExchangeEntry exchange(Caller caller, String name) {
        ExchangeEntry stored = services.exchanges().of(caller.namespace()).find(name);
        return stored == null ? newExchanges.get(caller.qualify(name)) : stored;
    }

    @Override
    public boolean declareQueue(Caller caller, ClientMethod.QueueDeclare method, Consumer<AmqpQueue> checkExisting) {
        QualifiedName name = caller.qualify(method.queue());
        return check(caller, method, () -> {
            Declaration wanted = Declaration.of(method.durable(), false, method.autoDelete(), method.arguments());
            Declaration known = newQueues.get(name);
            if (services.queues().find(name) != null) {
                AmqpQueue stored = services.queues().get(name, MessageTransfers.NO_CONNECTION);
                checkExisting.accept(stored);
                known = stored.declared();
            }
            if (known == null) {
                Rights.check(caller, Rights.ofCreation(method));
                newQueues.put(name, services.queues().checkNew(name, wanted));
            } else {
                services.queues().checkEquivalent(name, known, wanted);
            }
            return known == null;
        });
    }

    @Override
    public boolean bind(Caller caller, ClientMethod.Bind method, boolean isStored) {
        QualifiedName destination = caller.qualify(method.destination());
        return check(caller, method, () -> {
            services.exchanges().of(caller.namespace()).checkBind(method, name -> exchange(caller, name));
            if (method.isQueue() && !newQueues.containsKey(destination)) {
                var _ = services.queues().get(destination, MessageTransfers.NO_CONNECTION);
            }
            return isStored != method.isAdded();
        });
    }

    private synchronized boolean check(Caller caller, ClientMethod method, BooleanSupplier checks) {
        return BlockingCalls.translating("", () -> {
            Rights.check(caller, Rights.of(method, UnaryOperator.identity()));
            return checks.getAsBoolean();
        });
    }
}
