package io.millrace.amqp.manage;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Declaration;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.replica.MetadataCopy;
import java.util.function.Consumer;

/**
 * Makes the changes on a copy of the metadata. Thread safe.
 *
 * @param exchanges changes the exchanges of that copy
 */
record CopiedChanges(AppliedChanges exchanges, MetadataCopy copy) implements TopologyChanges {
    @Override
    public boolean declareExchange(Caller caller, ClientMethod.ExchangeDeclare method) {
        return exchanges.declareExchange(caller, method);
    }

    @Override
    public boolean declareQueue(Caller caller, ClientMethod.QueueDeclare method, Consumer<AmqpQueue> checkExisting) {
        boolean isNew = new PreviewedChanges(exchanges.services()).declareQueue(caller, method, checkExisting);
        if (isNew) {
            Declaration wanted = Declaration.of(method.durable(), false, method.autoDelete(), method.arguments());
            exchanges.services().queues().planCreate(caller.qualify(method.queue()), wanted, copy);
        }
        return isNew;
    }

    @Override
    public boolean bind(Caller caller, ClientMethod.Bind method, boolean isStored) {
        return exchanges.bind(caller, method, isStored);
    }
}
