package io.millrace.amqp.manage;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.broker.access.Caller;
import java.util.function.Consumer;

/** Makes the declarations and bindings of management calls, or only checks them. Methods block, and throw faults. */
interface TopologyChanges {
    /** Returns whether the exchange is new. */
    boolean declareExchange(Caller caller, ClientMethod.ExchangeDeclare method);

    /**
     * Returns whether the queue is new.
     *
     * @param checkExisting gets the queue if it exists, and throws to refuse the declaration
     */
    boolean declareQueue(Caller caller, ClientMethod.QueueDeclare method, Consumer<AmqpQueue> checkExisting);

    /** Returns whether a binding is added or removed. */
    boolean bind(Caller caller, ClientMethod.Bind method, boolean isStored);
}
