package io.millrace.broker.manage;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.topic.NamespaceAdmin;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.ops.BuildVersion;
import io.millrace.management.BindingDefinition;
import io.millrace.management.DefinitionsScope;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.ImportReport;
import io.millrace.management.QueueDefinition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Exports and imports namespaces, exchanges, queues and bindings in RabbitMQ's format. Thread safe. */
public record Definitions(Messaging messaging, NamespaceAdmin namespaces) {

    /** Returns what the caller may describe as JSON, without built-in exchanges and without exclusive and native queues. */
    public byte[] export(Caller caller, DefinitionsScope scope) {
        return JsonValues.print(document(caller, scope), Integer.MAX_VALUE).toByteArray();
    }

    /** Returns the same as a value for {@link JsonValues#print}. */
    public Map<String, Object> document(Caller caller, DefinitionsScope scope) {
        List<Namespace> exported = scope == DefinitionsScope.CLUSTER
                ? namespaces.list(caller).stream()
                        .map(NamespaceAdmin.Summary::namespace)
                        .toList()
                : List.of(caller.namespace());
        Map<String, Object> file = new HashMap<>();
        file.put("rabbit_version", DefinitionFormat.RABBITMQ_VERSION);
        file.put("product_name", "Millrace");
        file.put("product_version", BuildVersion.text());
        file.put("policies", List.of());
        file.put("parameters", List.of());
        if (scope == DefinitionsScope.CLUSTER) {
            file.put(
                    "vhosts",
                    exported.stream()
                            .map(namespace -> Map.of("name", namespace.vhost()))
                            .toList());
            file.put("users", List.of());
            file.put("permissions", List.of());
        }
        List<Caller> callers = exported.stream().map(caller::in).toList();
        file.put("exchanges", section(callers, scope, this::exchanges, DefinitionFormat::of));
        file.put("queues", section(callers, scope, this::queues, DefinitionFormat::of));
        file.put("bindings", section(callers, scope, this::bindings, DefinitionFormat::of));
        return file;
    }

    /** Returns items whose JSON objects exist only while they are printed. */
    private static <T> Iterable<Object> section(
            List<Caller> callers,
            DefinitionsScope scope,
            Function<Caller, List<T>> items,
            BiFunction<Namespace, T, Map<String, @Nullable Object>> format) {
        return Iterables.concat(Lists.transform(
                callers,
                caller -> Lists.<T, Object>transform(items.apply(caller), item -> {
                    Map<String, @Nullable Object> json = format.apply(caller.namespace(), item);
                    if (scope == DefinitionsScope.NAMESPACE) {
                        json.remove("vhost");
                    }
                    return json;
                })));
    }

    private List<ExchangeDefinition> exchanges(Caller caller) {
        return messaging.exchanges(caller).stream()
                .filter(exchange -> !exchange.isBuiltIn())
                .toList();
    }

    private List<QueueDefinition> queues(Caller caller) {
        return messaging.queues(caller).stream()
                .filter(queue -> queue.kind() == QueueDefinition.Kind.SHARED)
                .toList();
    }

    private List<BindingDefinition> bindings(Caller caller) {
        Set<String> queues = queues(caller).stream().map(QueueDefinition::name).collect(Collectors.toSet());
        return messaging.bindings(caller).stream()
                .filter(binding -> !binding.isToQueue() || queues.contains(binding.destination()))
                .toList();
    }

    /**
     * Creates what a file defines. It changes nothing that exists, so it can be repeated.
     *
     * @throws io.millrace.error.FaultException INVALID_REQUEST if the file or one of its policies is malformed, before
     *     any change; a retryable fault if the cluster is unavailable, possibly after some changes
     */
    public ImportReport apply(Caller caller, DefinitionsScope scope, byte[] json) {
        return new DefinitionImport(messaging, namespaces, caller, scope, false)
                .run(new JsonFields(JsonValues.parseObject(json)));
    }

    /** Returns what {@link #apply} would report unless it reaches a limit or a quota. Changes nothing. */
    public ImportReport preview(Caller caller, DefinitionsScope scope, byte[] json) {
        return new DefinitionImport(messaging, namespaces, caller, scope, true)
                .run(new JsonFields(JsonValues.parseObject(json)));
    }
}
