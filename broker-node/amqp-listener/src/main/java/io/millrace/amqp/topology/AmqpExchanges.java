package io.millrace.amqp.topology;

import com.google.protobuf.ByteString;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Inequivalence;
import io.millrace.amqp.queue.Replies;
import io.millrace.amqp.queue.Vhosts;
import io.millrace.amqp.route.Binding;
import io.millrace.amqp.route.Binding.Destination;
import io.millrace.amqp.route.DeadLetterPaths;
import io.millrace.amqp.route.Delay;
import io.millrace.amqp.route.ExchangeKind;
import io.millrace.amqp.route.ExchangeMatcher;
import io.millrace.amqp.route.RouteExplainer;
import io.millrace.amqp.route.RouteTable;
import io.millrace.amqp.route.RoutedMessage;
import io.millrace.amqp.route.RoutingMemory;
import io.millrace.amqp.route.RoutingShares;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.amqp.wire.Names;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.broker.access.Access.QueueSource;
import io.millrace.broker.access.RouteAuthors.Route;
import io.millrace.broker.core.Core;
import io.millrace.broker.login.QueueStorage;
import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.exchange.ExchangeSet;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.policy.PolicySet;
import io.millrace.broker.metadata.policy.PolicyTarget;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.fields.Fields;
import io.millrace.management.RouteReport;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The exchanges of one namespace as AMQP clients see them. Thread safe. Calls that change exchanges return futures, which
 * fail with an {@link AmqpException}. They complete when each broker routes by the change.
 */
public final class AmqpExchanges {
    private static final String ALTERNATE = "alternate-exchange";
    private static final String RESERVED = "amq.";

    private final Namespace namespace;
    private final Core core;
    private final MetadataShard metadata;
    private final AmqpQueues queues;
    private final Executor calls;
    private volatile Prepared prepared =
            new Prepared(ExchangeSet.EMPTY, PolicySet.EMPTY, Map.of(), new RouteTable(Map.of()));

    /** The metadata that a table was made from. Exchanges that have not changed are prepared once. */
    private record Prepared(ExchangeSet source, PolicySet policies, Map<String, One> exchanges, RouteTable table) {}

    private record One(ExchangeEntry source, ExchangeMatcher exchange) {}

    /** A queue that gets a message, and how long the message waits there before it is ready. */
    public record Target(AmqpQueue queue, long delayMillis) {
        public boolean isDelayed() {
            return delayMillis > 0;
        }
    }

    /** @param calls runs calls that block */
    AmqpExchanges(Namespace namespace, Core core, MetadataShard metadata, AmqpQueues queues, Executor calls) {
        this.metadata = metadata;
        this.namespace = namespace;
        this.core = core;
        this.queues = queues;
        this.calls = calls;
    }

    public Namespace namespace() {
        return namespace;
    }

    private ExchangeSet stored() {
        return metadata.image().exchanges(namespace);
    }

    private RoutingShares shares() {
        return new RoutingShares(metadata.image(), namespace);
    }

    private String named(String exchange) {
        return Vhosts.exchange(namespace.qualify(exchange));
    }

    // ---- routing

    private RouteTable table() {
        return current().table();
    }

    @SuppressWarnings("ReferenceEquality") // equals would compare all bindings, for each message
    private Prepared current() {
        Prepared before = prepared;
        Prepared next = prepare(metadata.image(), before);
        if (next != before) {
            prepared = next;
        }
        return next;
    }

    @SuppressWarnings("ReferenceEquality") // equals would compare all bindings, for each message
    private Prepared prepare(ClusterImage image, Prepared before) {
        ExchangeSet now = image.exchanges(namespace);
        PolicySet policies = image.policies(namespace);
        if (before.source() == now
                && before.policies() == policies
                && !before.exchanges().isEmpty()) {
            return before;
        }
        Map<String, One> exchanges = new HashMap<>();
        Map<String, ExchangeMatcher> byName = new HashMap<>();
        for (ExchangeEntry entry : now.all()) {
            One known = before.exchanges().get(entry.name());
            One one = known != null && known.source().equals(entry) && before.policies() == policies
                    ? known
                    : new One(entry, prepare(entry, policies));
            exchanges.put(entry.name(), one);
            byName.put(entry.name(), one.exchange());
        }
        return new Prepared(now, policies, exchanges, new RouteTable(byName));
    }

    private static ExchangeMatcher prepare(ExchangeEntry entry, PolicySet policies) {
        String alternate =
                policies
                        .ofExchange(
                                entry.name(), Fields.ofSorted(entry.arguments().toByteArray()))
                        .values()
                        .stream()
                        .map(value -> value.value().toString())
                        .findAny()
                        .orElse(null);
        List<Binding> bindings = entry.bindings().stream().map(Binding::of).toList();
        return new ExchangeMatcher(ExchangeKind.of(entry), entry.internal(), alternate, bindings);
    }

    private static @Nullable String alternate(ExchangeEntry entry) {
        return Fields.ofSorted(entry.arguments().toByteArray()).get(ALTERNATE) instanceof String name ? name : null;
    }

    /** Returns a client's name for an exchange without line breaks, unless an earlier release has stored it with them. */
    public String resolve(String name) {
        return stored().get(name) != null ? name : Names.withoutLineBreaks(name);
    }

    /** Returns an exchange other than the default one; null: there is none. */
    public @Nullable ExchangeEntry find(String name) {
        return stored().get(name);
    }

    /** Returns whether an exchange exists. The default exchange does. */
    public boolean exists(String exchange) {
        return exchange.isEmpty() || table().get(exchange) != null;
    }

    /**
     * Checks that clients can publish to an exchange.
     *
     * @throws AmqpException NOT_FOUND, or ACCESS_REFUSED for an internal one
     */
    public void checkPublish(String name) {
        if (name.isEmpty()) {
            return;
        }
        ExchangeMatcher exchange = table().get(name);
        if (exchange == null) {
            throw missing(name);
        }
        if (exchange.isInternal()) {
            throw new AmqpException(ReplyCode.ACCESS_REFUSED, "cannot publish to internal " + named(name));
        }
    }

    /** Returns the queues that a message belongs to, each one once. */
    public List<Target> route(String exchange, RoutedMessage message) {
        if (exchange.isEmpty() && message.keys().size() == 1) {
            AmqpQueue queue = queues.find(namespace.qualify(message.keys().get(0)));
            return queue == null ? List.of() : List.of(new Target(queue, 0));
        }
        RouteTable table = table();
        long delay = Math.min(Delay.MAX_MILLIS, Delay.millis(message.headers()));
        Set<String> undelayed = delay == 0 ? Set.of() : table.routeUndelayed(exchange, message);
        return table.route(exchange, message).stream()
                .map(namespace::qualify)
                .map(queues::find)
                .filter(Objects::nonNull)
                .map(queue -> new Target(queue, undelayed.contains(queue.name()) ? 0 : delay))
                .toList();
    }

    /** Returns how a message would be routed. */
    public RouteReport explain(String exchange, RoutedMessage message, Predicate<Destination> isVisible) {
        Prepared now = current();
        return new RouteExplainer(now.table(), now.source(), message, isVisible)
                .explain(exchange, queue -> queues.find(namespace.qualify(queue)) != null);
    }

    /** Returns whether a message with a routing key and no headers would reach a queue. */
    public boolean hasRoute(String exchange, String key) {
        return !deadLetters(metadata.image()).queues(exchange, key).isEmpty();
    }

    /** Returns the routes that dead letters have in an image. */
    public DeadLetterPaths deadLetters(ClusterImage image) {
        return new DeadLetterPaths(image, namespace, prepare(image, current()).table());
    }

    // ---- changes

    /**
     * Declares an exchange, or checks that it exists as the client wants it.
     *
     * @param beforeCreation runs if the exchange does not exist, and throws to refuse it
     */
    public CompletableFuture<?> declare(ClientMethod.ExchangeDeclare wanted, Runnable beforeCreation) {
        String name = wanted.exchange();
        ExchangeEntry known = stored().get(name);
        if (wanted.passive()) {
            if (!exists(name)) {
                throw missing(name);
            }
            return CompletableFuture.completedFuture(true);
        }
        ExchangeEntry entry = checkDeclare(wanted, known);
        if (known != null) {
            return CompletableFuture.completedFuture(true);
        }
        beforeCreation.run();
        return change(name, () -> {
            shares().checkExchange(RoutingMemory.of(entry));
            metadata.image().policies(namespace).checkName(PolicyTarget.EXCHANGE, name);
            try {
                metadata.namespaces().put(namespace, entry);
            } catch (FaultException e) {
                ExchangeEntry faster = stored().get(name);
                if (faster == null) {
                    throw e;
                }
                checkEquivalent(faster, entry);
            }
        });
    }

    /**
     * Checks a declaration, and returns the exchange that it describes.
     *
     * @param known the exchange with that name; null: there is none
     */
    public ExchangeEntry checkDeclare(ClientMethod.ExchangeDeclare wanted, @Nullable ExchangeEntry known) {
        String name = wanted.exchange();
        var _ = ExchangeKind.of(wanted.type(), wanted.arguments());
        checkNotDefault(name);
        ExchangeEntry entry = new ExchangeEntry(
                name,
                wanted.type(),
                wanted.durable(),
                wanted.autoDelete(),
                wanted.internal(),
                ByteString.copyFrom(Fields.sorted(wanted.arguments())));
        if (known != null) {
            checkEquivalent(known, entry);
        } else if (name.startsWith(RESERVED)) {
            throw new AmqpException(
                    ReplyCode.ACCESS_REFUSED, "exchange name '" + name + "' contains reserved prefix 'amq.*'");
        } else if (!(wanted.arguments().getOrDefault(ALTERNATE, "") instanceof String)) {
            throw AmqpException.preconditionFailed("invalid type for arg '" + ALTERNATE + "' in " + named(name));
        }
        return entry;
    }

    private void checkEquivalent(ExchangeEntry known, ExchangeEntry wanted) {
        Inequivalence check = new Inequivalence(named(known.name()));
        check.compare("type", wanted.type(), known.type());
        check.compare("durable", Boolean.toString(wanted.durable()), Boolean.toString(known.durable()));
        check.compare("auto_delete", Boolean.toString(wanted.autoDelete()), Boolean.toString(known.autoDelete()));
        check.compare("internal", Boolean.toString(wanted.internal()), Boolean.toString(known.internal()));
        check.compareArgument(ALTERNATE, longstr(alternate(wanted)), longstr(alternate(known)));
    }

    private static @Nullable String longstr(@Nullable String text) {
        return text == null ? null : "longstr:" + text;
    }

    /** Deletes an exchange. It is no error if there is none. */
    public CompletableFuture<?> delete(ClientMethod.ExchangeDelete method) {
        String name = method.exchange();
        checkNotDefault(name);
        if (name.startsWith(RESERVED)) {
            throw new AmqpException(ReplyCode.ACCESS_REFUSED, "deletion of system " + named(name) + " not allowed");
        }
        return change(name, () -> {
            ExchangeEntry known = stored().get(name);
            if (known != null && method.ifUnused() && !known.bindings().isEmpty()) {
                throw AmqpException.preconditionFailed(named(name) + " in use");
            }
            if (known != null) {
                metadata.namespaces().removeExchange(namespace, name, method.ifUnused());
            }
        });
    }

    /**
     * Checks that the exchanges of a binding exist. It is no error to remove a binding that does not exist.
     *
     * @throws AmqpException NOT_FOUND, ACCESS_REFUSED, PRECONDITION_FAILED
     */
    public void checkBind(ClientMethod.Bind method) {
        checkBind(method, this::find);
    }

    /** Does the same against other exchanges than the stored ones. */
    public void checkBind(ClientMethod.Bind method, Function<String, @Nullable ExchangeEntry> exchanges) {
        checkNotDefault(method.source());
        if (!method.isQueue()) {
            checkNotDefault(method.destination());
        }
        if (!method.isAdded()) {
            return;
        }
        ExchangeEntry source = exchanges.apply(method.source());
        if (source == null) {
            throw missing(method.source());
        }
        if (!method.isQueue() && exchanges.apply(method.destination()) == null) {
            throw missing(method.destination());
        }
        ExchangeKind.of(source).checkBinding(method.routingKey(), method.arguments());
    }

    /** Adds or removes a binding that was checked. */
    public CompletableFuture<?> bind(ClientMethod.Bind method) {
        BindingEntry.Target target = method.isQueue()
                ? BindingEntry.Target.queue(method.destination())
                : BindingEntry.Target.exchange(method.destination());
        BindingEntry binding =
                new BindingEntry(target, method.routingKey(), ByteString.copyFrom(Fields.sorted(method.arguments())));
        ExchangeEntry source = stored().get(method.source());
        boolean isKnown = source != null && source.bindings().contains(binding);
        if (isKnown == method.isAdded()) {
            return CompletableFuture.completedFuture(true);
        }
        return change(method.destination(), () -> {
            if (method.isAdded()) {
                checkTarget(method);
                shares().checkBinding(source == null ? 0 : RoutingMemory.of(source, binding));
                metadata.namespaces().bind(namespace, method.source(), binding);
            } else {
                metadata.namespaces().unbind(namespace, method.source(), binding);
            }
        });
    }

    /** Refuses a binding to a work queue whose creator may not write to its topic. */
    private void checkTarget(ClientMethod.Bind method) {
        if (!method.isQueue() || !core.logins().isRequired()) {
            return;
        }
        String queue = method.destination();
        for (QueueSource topic : new QueueStorage(metadata::image).sources(namespace.qualify(queue))) {
            core.logins().refusedAuthor(Route.binding(namespace, queue, topic)).ifPresent(user -> {
                throw new AmqpException(
                        ReplyCode.ACCESS_REFUSED,
                        "cannot bind " + Vhosts.queue(namespace.qualify(queue)) + ", because " + user
                                + " may not write to its topic '" + topic.topic()
                                + "'; create the queue again as a user who may");
            });
        }
    }

    private static void checkNotDefault(String name) {
        if (name.isEmpty()) {
            throw new AmqpException(ReplyCode.ACCESS_REFUSED, "operation not permitted on the default exchange");
        }
    }

    private AmqpException missing(String exchange) {
        return new AmqpException(ReplyCode.NOT_FOUND, ErrorCode.UNKNOWN_EXCHANGE, "no " + named(exchange));
    }

    private CompletableFuture<?> change(String name, Runnable change) {
        return CompletableFuture.runAsync(
                () -> {
                    try {
                        change.run();
                    } catch (FaultException e) {
                        throw Replies.of(e, namespace.qualify(name));
                    }
                },
                calls);
    }
}
