package io.millrace.broker.manage;

import com.google.common.collect.Lists;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.manage.DefinitionFile.Item;
import io.millrace.broker.manage.ImportTarget.Mode;
import io.millrace.broker.manage.SkippedItems.Severity;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.RequestWorkers;
import io.millrace.broker.metadata.topic.PolicyAdmin;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.management.BindingDefinition;
import io.millrace.management.DefinitionsScope;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.ImportReport;
import io.millrace.management.QueueDefinition;
import io.millrace.protocol.Faults;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One import of a definitions file. An item that cannot be created does not stop the others. */
final class DefinitionImport {
    private static final Logger LOG = LoggerFactory.getLogger(DefinitionImport.class);

    /** The number of items that are created concurrently, so that they share log entries. */
    private static final int CONCURRENT_ITEMS = 8;

    private final DefinitionFile file;
    private final ImportTarget target;
    private final Messaging messaging;
    private final Declarations declarations;
    private final SkippedItems skipped = new SkippedItems();

    /** The queues and exchanges of unsupported types. Their bindings are skipped with them. */
    private final Set<Key> unsupported = new HashSet<>();

    /** The virtual hosts whose default type is quorum in the file, but could not be stored. */
    private final Set<Namespace> convertedDefaults = new HashSet<>();

    /** The arguments that the imported queues have lost, by their index in the file. */
    private final Map<Integer, List<String>> ignored = new ConcurrentHashMap<>();

    private int created;

    private record Key(String kind, Namespace namespace, String name) {}

    DefinitionImport(DefinitionFile file, ImportTarget target, Messaging messaging) {
        this.file = file;
        this.target = target;
        this.messaging = messaging;
        this.declarations = target.mode == Mode.PREVIEW ? messaging.preview() : messaging;
    }

    ImportReport run(TopicDeclarations topics, Policies stored, List<String> startProblems) {
        file.repeatedKeys().forEach(key -> skipped.add(key, null, Severity.INCOMPLETE, key.value()));
        file.forEachOther(item -> skipped.add(item, item.vhost(), Severity.NEVER_IMPORTED, item.value()));
        int vhostCount = createNamespaces();
        PolicyImport policies = new PolicyImport(target, skipped, reportMergedVhosts());
        policies.plan(file.policies);
        int topicCount = create(
                        file.topics,
                        item -> topics.declare(target.enter(item), item.value(), target.mode == Mode.PREVIEW))
                .size();
        int exchangeCount = create(file.exchanges, this::createExchange).size();
        List<Item<QueueDefinition>> queues = create(file.queues, item -> createQueue(item, policies));
        int bindingCount = create(file.bindings, this::createBinding).size();
        queues.forEach(this::reportIgnored);
        // Policies come last, so that the messages which they remove find their dead-letter queues.
        PolicyImport.Result result = policies.store(stored);
        created += result.created();
        if (target.mode != Mode.PREVIEW) {
            LOG.info(
                    "Imported {} topics, {} exchanges, {} queues, {} bindings and {} policies ({} new)",
                    topicCount,
                    exchangeCount,
                    queues.size(),
                    bindingCount,
                    result.stored(),
                    created);
            skipped.log(file);
        }
        return new ImportReport(
                vhostCount,
                exchangeCount,
                queues.size(),
                bindingCount,
                created,
                skipped.list(),
                topicCount,
                result.stored(),
                result.dropped(),
                startProblems);
    }

    private int createNamespaces() {
        if (target.scope == DefinitionsScope.NAMESPACE) {
            file.vhosts.stream()
                    .filter(vhost -> vhost.value().equals("quorum"))
                    .forEach(vhost -> convertDefaultType(vhost, "The import is limited to one namespace."));
            return 0;
        }
        file.checkDistinctNamespaces();
        List<Item<String>> vhosts = create(file.vhosts, vhost -> target.create(target.namespace(vhost)));
        for (Item<String> vhost : vhosts) {
            try {
                setDefaultType(target.enter(vhost), vhost.value());
            } catch (FaultException e) {
                stopIfRetryable(vhost, e.fault());
                convertDefaultType(vhost, e.fault().message());
            }
        }
        return vhosts.size();
    }

    private void setDefaultType(Caller caller, String type) {
        PolicyAdmin admin = target.namespaces.policies();
        // Another starting broker sets the type before it creates queues, so this reads them in the opposite order.
        boolean isKept = target.mode == Mode.START
                && (type.equals("classic") || !messaging.queues(caller).isEmpty());
        if (type.isEmpty() || type.equals(admin.defaultQueueType(caller))) {
            return;
        }
        DefinitionFormat.checkDefaultQueueType(type);
        var _ = caller.administer(Operation.ALTER, Resource.namespace(caller.namespace()), false);
        if (isKept) {
            throw notImported(
                    "The virtual host is in use with another type. To change it, run 'millrace definitions import'.");
        }
        if (target.mode != Mode.PREVIEW) {
            admin.setDefaultQueueType(caller, type);
        }
    }

    private void convertDefaultType(Item<String> vhost, String obstacle) {
        if (vhost.value().equals("quorum")) {
            convertedDefaults.add(target.origin(vhost));
        }
        skipped.add(
                vhost.with("argument", ""),
                target.namespace(vhost),
                Severity.INCOMPLETE,
                "The default_queue_type is not stored. " + obstacle);
    }

    /** Reports the virtual hosts whose items end up in one namespace, and returns whether there are any. */
    private boolean reportMergedVhosts() {
        Map<Namespace, Item<?>> firstItems = new TreeMap<>();
        file.contents()
                .filter(item -> item.vhost() != null)
                .forEach(item -> firstItems.putIfAbsent(target.origin(item), item));
        if (target.scope == DefinitionsScope.CLUSTER || firstItems.size() < 2) {
            return false;
        }
        firstItems.forEach((vhost, first) -> skipped.add(
                new Item<>(first.section(), first.index(), "vhost", vhost, vhost.vhost(), ""),
                vhost,
                Severity.INCOMPLETE,
                "Its items are merged with those of other virtual hosts in namespace " + target.caller.namespace()
                        + ". To keep them apart, import into all namespaces."));
        return true;
    }

    /** Returns the items that exist now. */
    private <T> List<Item<T>> create(List<Item<T>> items, Function<Item<T>, Boolean> creation) {
        List<Item<T>> existing = new ArrayList<>();
        for (List<Item<T>> some : Lists.partition(items, CONCURRENT_ITEMS)) {
            List<ItemResult<Boolean>> results = RequestWorkers.each(some, creation);
            for (int i = 0; i < some.size(); i++) {
                Fault fault = results.get(i).fault();
                if (fault != null) {
                    skip(some.get(i), fault);
                } else {
                    existing.add(some.get(i));
                    created += results.get(i).get() ? 1 : 0;
                }
            }
        }
        return existing;
    }

    private void skip(Item<?> item, Fault fault) {
        stopIfRetryable(item, fault);
        if (target.mode == Mode.START && isRace(item, fault.code())) {
            throw Faults.unavailable(fault.resource(), "Another broker is creating the " + item.title() + ".");
        }
        boolean isUnsupported = fault.code() == ErrorCode.INVALID_CONFIG;
        if (isUnsupported) {
            unsupported.add(new Key(item.kind(), target.namespace(item), item.name()));
        }
        skipped.add(
                item, target.namespace(item), isUnsupported ? Severity.INCOMPLETE : Severity.FAILED, fault.message());
    }

    private static boolean isRace(Item<?> item, ErrorCode code) {
        return code == ErrorCode.NAMESPACE_ALREADY_EXISTS
                || code == ErrorCode.TOPIC_ALREADY_EXISTS
                || (code == ErrorCode.UNKNOWN_QUEUE && item.value() instanceof QueueDefinition);
    }

    static void stopIfRetryable(Item<?> item, Fault fault) {
        if (fault.code().isRetryable()) {
            throw Faults.unknown(
                    fault.code(),
                    fault.resource(),
                    "The import stopped at " + item.title() + ", and can be repeated: " + fault.message());
        }
    }

    private static FaultException notImported(String reason) {
        return Faults.failed(ErrorCode.INVALID_CONFIG, "", reason);
    }

    /** A starting broker does not declare what exists, so it needs no queue's leader, and renews no queue's expiry. */
    private boolean declare(Predicate<Declarations> declaration) {
        return (target.mode != Mode.START || declaration.test(messaging.preview())) && declaration.test(declarations);
    }

    private boolean createExchange(Item<ExchangeDefinition> item) {
        if (item.value().isBuiltIn()) {
            throw notImported("The name is reserved for built-in exchanges.");
        }
        return declare(to -> to.declareExchange(target.enter(item), item.value()));
    }

    private boolean createQueue(Item<QueueDefinition> item, PolicyImport policies) {
        Caller inside = target.enter(item);
        if (item.name().startsWith("amq.")) {
            throw notImported("The name is reserved for queues that the broker names.");
        }
        QueueDefinition queue = inside.may(Operation.CREATE, Resource.queue(item.name()))
                ? policies.convert(item, withSuppliedType(item))
                : item.value();
        boolean isNew = declare(to -> to.declareQueue(inside, queue));
        ignored.put(item.index(), messaging.ignoredArguments(queue));
        return isNew;
    }

    /** Applications do not declare a type that the virtual host supplies, so it counts as the argument of a policy. */
    private QueueDefinition withSuppliedType(Item<QueueDefinition> item) {
        QueueDefinition queue = item.value();
        if (!queue.type().equals("quorum") || !convertedDefaults.contains(target.origin(item))) {
            return queue;
        }
        Set<String> supplied = new TreeSet<>(queue.policyArguments());
        supplied.add(QueueDefinition.TYPE_ARGUMENT);
        return new QueueDefinition(
                queue.name(), queue.durable(), queue.autoDelete(), queue.kind(), queue.arguments(), supplied);
    }

    private boolean createBinding(Item<BindingDefinition> item) {
        BindingDefinition binding = item.value();
        Namespace namespace = target.namespace(item);
        try {
            return declare(to -> to.bind(target.enter(item), binding));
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

    private void reportIgnored(Item<QueueDefinition> item) {
        List<String> names = ignored.getOrDefault(item.index(), List.of());
        if (!names.isEmpty()) {
            skipped.add(
                    item.with("argument", ""),
                    target.namespace(item),
                    Severity.INCOMPLETE,
                    "The queue was imported without these unsupported arguments: " + String.join(", ", names) + ".");
        }
    }
}
