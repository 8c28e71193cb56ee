package io.millrace.broker.manage;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.topic.NamespaceAdmin;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.ops.BuildVersion;
import io.millrace.error.ErrorCode;
import io.millrace.management.BindingDefinition;
import io.millrace.management.DefinitionsScope;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.ImportReport;
import io.millrace.management.PolicyDefinition;
import io.millrace.management.QueueDefinition;
import io.millrace.protocol.Faults;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Exports and imports namespaces, exchanges, queues, bindings and policies in RabbitMQ's format. Thread safe.
 *
 * @param largeImports has a permit for each large file that the broker may import at a time
 */
public record Definitions(
        Messaging messaging, NamespaceAdmin namespaces, Topics topics, Policies policies, Semaphore largeImports) {
    private static final int LARGE_BYTES = 256 << 10;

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
        if (scope == DefinitionsScope.CLUSTER) {
            file.put(
                    "vhosts",
                    exported.stream()
                            .map(namespace -> DefinitionFormat.vhost(
                                    namespace, namespaces.policies().defaultQueueType(caller.in(namespace))))
                            .toList());
            file.put("users", List.of());
            file.put("permissions", List.of());
        }
        List<Caller> callers = exported.stream().map(caller::in).toList();
        file.put("exchanges", section(callers, scope, this::exchanges, DefinitionFormat::of));
        file.put("queues", section(callers, scope, this::queues, DefinitionFormat::of));
        file.put("bindings", section(callers, scope, this::bindings, DefinitionFormat::of));
        file.put(
                "policies",
                section(callers, scope, inside -> stored(inside, PolicyDefinition.Kind.POLICY), PolicyFormat::json));
        file.put(
                "parameters",
                section(
                        callers,
                        scope,
                        inside -> stored(inside, PolicyDefinition.Kind.OPERATOR),
                        DefinitionFormat::parameter));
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

    private List<PolicyDefinition> stored(Caller caller, PolicyDefinition.Kind kind) {
        return namespaces.policies().list(caller).stream()
                .filter(policy -> policy.kind() == kind)
                .toList();
    }

    private List<QueueDefinition> queues(Caller caller) {
        String defaultType = namespaces.policies().defaultQueueType(caller);
        return messaging.queues(caller).stream()
                .filter(queue -> queue.kind() == QueueDefinition.Kind.SHARED)
                .map(queue -> queue.type().equals(defaultType) ? queue : withExplicitType(queue))
                .toList();
    }

    /** Without the argument, an import would give the queue the default type of its virtual host. */
    private static QueueDefinition withExplicitType(QueueDefinition queue) {
        Map<String, @Nullable Object> arguments = new TreeMap<>(queue.arguments());
        arguments.put(QueueDefinition.TYPE_ARGUMENT, queue.type());
        return new QueueDefinition(
                queue.name(), queue.durable(), queue.autoDelete(), queue.kind(), arguments, queue.policyArguments());
    }

    private List<BindingDefinition> bindings(Caller caller) {
        Set<String> queues = queues(caller).stream().map(QueueDefinition::name).collect(Collectors.toSet());
        return messaging.bindings(caller).stream()
                .filter(binding -> !binding.isToQueue() || queues.contains(binding.destination()))
                .toList();
    }

    /**
     * Creates what a file defines. It replaces only policies and default queue types, and can be repeated.
     *
     * @throws io.millrace.error.FaultException INVALID_REQUEST if the file or one of its policies is malformed, before
     *     any change; a retryable fault if the cluster is unavailable, possibly after some changes
     */
    public ImportReport apply(Caller caller, DefinitionsScope scope, byte[] json) {
        return run(new ImportTarget(namespaces, caller, scope, ImportTarget.Mode.IMPORT), json);
    }

    /** Returns what {@link #apply} would report unless it reaches a limit or a quota. Changes nothing. */
    public ImportReport preview(Caller caller, DefinitionsScope scope, byte[] json) {
        return run(new ImportTarget(namespaces, caller, scope, ImportTarget.Mode.PREVIEW), json);
    }

    /**
     * Creates what is missing, for a starting broker. It replaces nothing, and logs what it cannot create.
     *
     * @throws io.millrace.error.FaultException if it must be repeated
     */
    public void createMissing(DefinitionFile file) {
        var _ = run(
                new ImportTarget(namespaces, Caller.BROKER, DefinitionsScope.CLUSTER, ImportTarget.Mode.START), file);
    }

    private ImportReport run(ImportTarget target, DefinitionFile file) {
        List<String> startProblems = target.mode != ImportTarget.Mode.START
                ? file.describeStartProblems(
                        messaging.startChecks(), topics.limits().maxBatchBytes())
                : List.of();
        return new DefinitionImport(file, target, messaging)
                .run(new TopicDeclarations(topics), policies, startProblems);
    }

    private ImportReport run(ImportTarget target, byte[] json) {
        if (!target.caller.hasAnyPermission()) {
            target.caller.reportRefusal(Operation.CREATE, Resource.namespace(target.caller.namespace()));
            String reason = "The user has no permissions. An administrator can grant them with 'millrace allow'.";
            return new ImportReport(
                    0,
                    0,
                    0,
                    0,
                    0,
                    List.of(new ImportReport.Skipped("items", "", "all", reason, true)),
                    0,
                    0,
                    0,
                    List.of());
        }
        int permits = json.length > LARGE_BYTES ? 1 : 0;
        if (!largeImports.tryAcquire(permits)) {
            throw Faults.failed(
                    ErrorCode.OVERLOADED,
                    "",
                    "The broker is importing other large files. Try again when they are done.");
        }
        try {
            return run(target, DefinitionFile.parse(json));
        } finally {
            largeImports.release(permits);
        }
    }
}
