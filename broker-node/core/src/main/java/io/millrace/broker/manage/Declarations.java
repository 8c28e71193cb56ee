package io.millrace.broker.manage;

import io.millrace.broker.access.Caller;
import io.millrace.management.BindingDefinition;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.QueueDefinition;
import java.util.List;

/** The operations of {@link Messaging} that an import uses. Thread safe. */
public interface Declarations {
    /** Returns false if an equivalent exchange existed. */
    boolean declareExchange(Caller caller, ExchangeDefinition exchange);

    /** Returns false if an equivalent queue existed. */
    boolean declareQueue(Caller caller, QueueDefinition queue);

    /** Returns the sorted names of those arguments of a valid queue that are neither applied nor stored. */
    List<String> ignoredArguments(QueueDefinition queue);

    /** Returns false if the binding existed. */
    boolean bind(Caller caller, BindingDefinition binding);
}
