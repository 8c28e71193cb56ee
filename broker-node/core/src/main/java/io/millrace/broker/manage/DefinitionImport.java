package io.millrace.broker.manage;

import com.google.common.base.Ascii;
import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Parallel;
import io.millrace.broker.metadata.topic.NamespaceAdmin;
import io.millrace.broker.name.Namespace;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.management.BindingDefinition;
import io.millrace.management.DefinitionsScope;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.ImportReport;
import io.millrace.management.QueueDefinition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One import of a definitions file. An item that cannot be created does not stop the others. */
final class DefinitionImport {
    private static final Logger LOG = LoggerFactory.getLogger(DefinitionImport.class);
    private static final Set<String> SECTIONS = Set.of("vhosts", "exchanges", "queues", "bindings", "policies");
    private static final String DEFAULT_TYPE = "default_queue_type";
    private static final int LOGGED_ITEMS = 100;
    private static final int MAX_KIND_LENGTH = 32;

    /** The number of items that are created concurrently, so that they share log entries. */
    private static final int CONCURRENT_ITEMS = 8;

    private final Declarations messaging;
    private final NamespaceAdmin namespaces;
    private final Caller caller;
    private final DefinitionsScope scope;
    private final boolean isPreview;
    private final List<ImportReport.Skipped> skipped = new ArrayList<>();
    private final Set<Policy> applied = ConcurrentHashMap.newKeySet();

    /** The arguments that each imported queue has lost. */
    private final Map<Key, List<String>> ignored = new ConcurrentHashMap<>();

    /** The queues and exchanges of unsupported types. Their bindings are skipped with them. */
    private final Set<Key> unsupported = new HashSet<>();

    /** The namespaces that a preview would have created. */
    private final Set<Namespace> planned = ConcurrentHashMap.newKeySet();

    private int created;

    private record Key(String kind, Namespace namespace, String name) {}

    private record Item<T>(Key key, T value) {}

    DefinitionImport(
            Messaging messaging, NamespaceAdmin namespaces, Caller caller, DefinitionsScope scope, boolean isPreview) {
        this.messaging = isPreview ? messaging.preview() : messaging;
        this.isPreview = isPreview;
        this.namespaces = namespaces;
        this.caller = caller;
        this.scope = scope;
    }

    ImportReport run(JsonFields file) {
        if (SECTIONS.stream().noneMatch(file::has) && !file.has("users") && !file.has("parameters")) {
            throw Faults.invalid(
                    "", "The JSON object is not a definitions file: it has no vhosts, exchanges, queues or bindings.");
        }
        List<Item<JsonFields>> vhosts = items(file, "vhosts", "vhost", json -> json);
        List<Item<ExchangeDefinition>> exchanges =
                items(file, "exchanges", "exchange", json -> DefinitionFormat.exchange(json.text("name"), json));
        Set<String> quorumVhosts = vhosts.stream()
                .filter(vhost -> hasQuorumDefault(vhost.value()))
                .map(vhost -> vhost.key().name())
                .collect(Collectors.toSet());
        List<Item<QueueDefinition>> queues = items(file, "queues", "queue", json -> queue(json, quorumVhosts));
        List<Item<BindingDefinition>> bindings = items(file, "bindings", "binding", DefinitionFormat::binding);
        List<Policy> policies = file.objects("policies").stream()
                .map(json -> Policy.of(namespace(json), json.text("name"), json))
                .toList();
        List<Policy> operatorPolicies = file.objects("parameters").stream()
                .filter(DefinitionImport::isOperatorPolicy)
                .map(json -> Policy.of(namespace(json), json.text("name"), new JsonFields(json.table("value"))))
                .toList();
        checkDistinctNamespaces(file);
        skipOtherSections(file);

        int vhostCount = create(vhosts, item -> createNamespace(item.value()));
        int exchangeCount = create(exchanges, this::createExchange);
        int queueCount = create(queues, item -> createQueue(item, List.of(policies, operatorPolicies)));
        int bindingCount = create(bindings, this::createBinding);
        queues.forEach(item -> reportIgnored(item.key()));
        Iterables.concat(policies, operatorPolicies).forEach(this::reportUnapplied);

        ImportReport report =
                new ImportReport(vhostCount, exchangeCount, queueCount, bindingCount, created, List.copyOf(skipped));
        if (!isPreview) {
            log(report);
        }
        return report;
    }

    private void log(ImportReport report) {
        LOG.info(
                "Imported {} exchanges, {} queues and {} bindings; skipped {} items",
                report.exchanges(),
                report.queues(),
                report.bindings(),
                skipped.size());
        // rabbitmqadmin does not show the report.
        skipped.stream()
                .limit(LOGGED_ITEMS)
                .forEach(item -> LOG.warn(
                        "The import skipped {}",
                        JsonValues.print(
                                Ascii.truncate(item.kind() + " " + item.name() + ": " + item.reason(), 500, "..."))));
    }

    private <T> List<Item<T>> items(JsonFields file, String section, String kind, Function<JsonFields, T> parser) {
        List<Item<T>> items = new ArrayList<>();
        for (JsonFields json : file.objects(section)) {
            try {
                String name = kind.equals("binding")
                        ? json.text("source") + " -> " + json.text("destination")
                        : json.text("name");
                items.add(new Item<>(
                        new Key(kind, kind.equals("vhost") ? Namespace.ofVhost(name) : namespace(json), name),
                        parser.apply(json)));
            } catch (FaultException e) {
                throw Faults.invalid(
                        "",
                        "Item " + (items.size() + 1) + " of '" + section + "' is invalid, so nothing was imported: "
                                + e.fault().message());
            }
        }
        return items;
    }

    private static boolean hasQuorumDefault(JsonFields vhost) {
        return "quorum".equals(vhost.values().get(DEFAULT_TYPE))
                || (vhost.values().get("metadata") instanceof Map<?, ?> metadata
                        && "quorum".equals(metadata.get(DEFAULT_TYPE)));
    }

    /** Applications do not declare a type that the virtual host supplies, so it counts as the argument of a policy. */
    private static QueueDefinition queue(JsonFields json, Set<String> quorumVhosts) {
        QueueDefinition queue = DefinitionFormat.queue(json.text("name"), json);
        if (!queue.type().equals("quorum") || !quorumVhosts.contains(json.text("vhost", ""))) {
            return queue;
        }
        Set<String> supplied = new TreeSet<>(queue.policyArguments());
        supplied.add(QueueDefinition.TYPE_ARGUMENT);
        return new QueueDefinition(
                queue.name(), queue.durable(), queue.autoDelete(), queue.kind(), queue.arguments(), supplied);
    }

    private Namespace namespace(JsonFields item) {
        return scope == DefinitionsScope.CLUSTER && item.has("vhost")
                ? Namespace.ofVhost(item.text("vhost"))
                : caller.namespace();
    }

    /** Refuses virtual hosts such as {@code shop} and {@code /shop}, whose queues would be merged. */
    private void checkDistinctNamespaces(JsonFields file) {
        if (scope == DefinitionsScope.NAMESPACE) {
            return;
        }
        Map<Namespace, String> names = new HashMap<>();
        for (JsonFields vhost : file.objects("vhosts")) {
            String name = vhost.text("name");
            String other = names.putIfAbsent(Namespace.ofVhost(name), name);
            if (other != null && !other.equals(name)) {
                throw Faults.invalid(
                        "",
                        "The virtual hosts '" + other + "' and '" + name
                                + "' map to the same namespace, so nothing was imported. Rename one of them in the file.");
            }
        }
    }

    private static boolean isOperatorPolicy(JsonFields parameter) {
        return "operator_policy".equals(parameter.values().get("component"));
    }

    private void skipOtherSections(JsonFields file) {
        file.values().forEach((section, value) -> {
            if (!SECTIONS.contains(section)
                    && value instanceof List<?> items
                    && items.stream().allMatch(Map.class::isInstance)) {
                String kind = Ascii.truncate(section, MAX_KIND_LENGTH, "...")
                        .replaceFirst("s$", "")
                        .replace('_', ' ');
                file.objects(section).stream()
                        .filter(item -> !isOperatorPolicy(item))
                        .forEach(item -> skipped.add(new ImportReport.Skipped(
                                kind,
                                item.text("vhost", ""),
                                item.text("name", item.text("user", "")),
                                reason(section),
                                false)));
            }
        });
    }

    private static String reason(String section) {
        return switch (section) {
            case "users" -> "Users are not imported. Create them with 'millrace user'.";
            case "permissions", "topic_permissions" ->
                "Permissions are not imported. Grant them with 'millrace allow'.";
            default -> "Millrace has no equivalent.";
        };
    }

    /** Returns the number of items that exist now. */
    private <T> int create(List<Item<T>> items, Function<Item<T>, Boolean> creation) {
        int before = skipped.size();
        for (List<Item<T>> some : Lists.partition(items, CONCURRENT_ITEMS)) {
            List<ItemResult<Boolean>> results = Parallel.each(some, creation);
            for (int i = 0; i < some.size(); i++) {
                Fault fault = results.get(i).fault();
                if (fault != null) {
                    skip(some.get(i).key(), fault);
                } else if (results.get(i).get()) {
                    created++;
                }
            }
        }
        return items.size() - (skipped.size() - before);
    }

    private void skip(Key key, Fault fault) {
        if (fault.code().isRetryable()) {
            throw Faults.unknown(
                    fault.code(),
                    fault.resource(),
                    "The import stopped at " + key.kind() + " '" + key.name() + "', and can be repeated: "
                            + fault.message());
        }
        boolean isUnsupported = fault.code() == ErrorCode.INVALID_CONFIG;
        if (isUnsupported) {
            unsupported.add(key);
        }
        skipped.add(new ImportReport.Skipped(
                key.kind(), key.namespace().vhost(), key.name(), fault.message(), !isUnsupported));
    }

    private static FaultException notImported(String reason) {
        return Faults.failed(ErrorCode.INVALID_CONFIG, "", reason);
    }

    private Caller inside(Item<?> item) {
        Namespace namespace = item.key().namespace();
        return planned.contains(namespace) ? caller.in(namespace) : namespaces.enter(caller, namespace);
    }

    private boolean createNamespace(JsonFields vhost) {
        if (scope == DefinitionsScope.NAMESPACE) {
            throw notImported("The import is limited to one namespace.");
        }
        Namespace namespace = Namespace.ofVhost(vhost.text("name"));
        return isPreview
                ? namespaces.wouldCreate(caller, namespace) && planned.add(namespace)
                : namespaces.createIfMissing(caller, namespace);
    }

    private boolean createExchange(Item<ExchangeDefinition> item) {
        if (item.value().isBuiltIn()) {
            throw notImported("The name is reserved for built-in exchanges.");
        }
        return messaging.declareExchange(inside(item), item.value());
    }

    /** @param layers of policies, from each of which one applies */
    private boolean createQueue(Item<QueueDefinition> item, List<List<Policy>> layers) {
        Caller inside = inside(item);
        QueueDefinition queue = item.value();
        if (queue.name().startsWith("amq.")) {
            throw notImported("The name is reserved for queues that the broker names.");
        }
        List<Policy> chosen = layers.stream()
                .flatMap(layer -> Policy.choose(layer, inside.namespace(), item.value()).stream())
                .toList();
        for (Policy policy : chosen) {
            queue = policy.apply(queue);
        }
        boolean isNew = messaging.declareQueue(inside, queue);
        applied.addAll(chosen);
        ignored.put(item.key(), messaging.ignoredArguments(queue));
        return isNew;
    }

    private boolean createBinding(Item<BindingDefinition> item) {
        BindingDefinition binding = item.value();
        Namespace namespace = item.key().namespace();
        try {
            return messaging.bind(inside(item), binding);
        } catch (FaultException e) {
            boolean isMissing =
                    e.fault().code() == ErrorCode.UNKNOWN_EXCHANGE || e.fault().code() == ErrorCode.UNKNOWN_QUEUE;
            boolean isExpected = binding.source().startsWith("amq.rabbitmq.")
                    || unsupported.contains(new Key("exchange", namespace, binding.source()))
                    || unsupported.contains(
                            new Key(binding.isToQueue() ? "queue" : "exchange", namespace, binding.destination()));
            throw isMissing && isExpected ? notImported("Its source or destination is not supported.") : e;
        }
    }

    private void reportIgnored(Key queue) {
        List<String> names = ignored.getOrDefault(queue, List.of());
        if (!names.isEmpty()) {
            skipped.add(new ImportReport.Skipped(
                    "argument",
                    queue.namespace().vhost(),
                    queue.name(),
                    "The queue was imported without these unsupported arguments: " + String.join(", ", names) + ".",
                    false));
        }
    }

    private void reportUnapplied(Policy policy) {
        List<String> reasons = new ArrayList<>();
        if (!applied.contains(policy)) {
            reasons.add("It applies to no imported queue.");
        }
        if (!policy.unsupportedKeys().isEmpty()) {
            reasons.add("These keys have no queue argument: " + String.join(", ", policy.unsupportedKeys()) + ".");
        }
        if (!reasons.isEmpty()) {
            skipped.add(new ImportReport.Skipped(
                    "policy", policy.namespace().vhost(), policy.name(), String.join(" ", reasons), false));
        }
    }
}
