package io.millrace.broker.metadata.replica;

import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.Bind;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.PolicyCommand;
import io.millrace.internal.v1.PutExchange;
import io.millrace.internal.v1.PutNamespace;
import io.millrace.internal.v1.RemoveExchange;
import io.millrace.internal.v1.RemoveNamespace;
import io.millrace.internal.v1.Unbind;

/** Changes namespaces, exchanges, bindings and policies. Each method is one {@link MetadataShard#change}. Thread safe. */
public record NamespaceEntries(MetadataShard metadata) {
    /** Creates a namespace, unless it exists. */
    public ClusterImage put(Namespace namespace) {
        return metadata.change(MetadataEntry.newBuilder()
                .setPutNamespace(PutNamespace.newBuilder().setNamespace(ExchangeCodec.row(namespace))));
    }

    /** Removes a namespace with its exchanges and rules. */
    public ClusterImage remove(Namespace namespace) {
        return metadata.change(MetadataEntry.newBuilder()
                .setRemoveNamespace(RemoveNamespace.newBuilder().setName(namespace.name())));
    }

    /** Creates an exchange. */
    public ClusterImage put(Namespace namespace, ExchangeEntry exchange) {
        return metadata.change(MetadataEntry.newBuilder()
                .setPutExchange(PutExchange.newBuilder().setExchange(ExchangeCodec.row(namespace, exchange))));
    }

    /** Removes an exchange with its bindings. */
    public ClusterImage removeExchange(Namespace namespace, String name, boolean ifUnused) {
        return metadata.change(MetadataEntry.newBuilder()
                .setRemoveExchange(RemoveExchange.newBuilder()
                        .setName(name)
                        .setNamespace(namespace.stored())
                        .setIfUnused(ifUnused)));
    }

    public ClusterImage bind(Namespace namespace, String source, BindingEntry binding) {
        return metadata.change(MetadataEntry.newBuilder()
                .setBind(Bind.newBuilder().setBinding(ExchangeCodec.row(namespace, source, binding))));
    }

    public ClusterImage unbind(Namespace namespace, String source, BindingEntry binding) {
        return metadata.change(MetadataEntry.newBuilder()
                .setUnbind(Unbind.newBuilder().setBinding(ExchangeCodec.row(namespace, source, binding))));
    }

    public void changePolicies(Namespace namespace, PolicyCommand.Builder command) {
        var _ = metadata.change(MetadataEntry.newBuilder().setPolicy(command.setNamespace(namespace.stored())));
    }
}
