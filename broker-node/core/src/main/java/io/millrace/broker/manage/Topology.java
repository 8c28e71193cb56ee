package io.millrace.broker.manage;

import io.millrace.broker.access.Caller;
import io.millrace.management.BindingDefinition;

/** The operations of {@link Messaging} that change only the metadata. Thread safe. */
public interface Topology extends Declarations {
    void deleteExchange(Caller caller, String name, boolean ifUnused);

    /** Returns false if there was no such binding. */
    boolean unbind(Caller caller, BindingDefinition binding);
}
