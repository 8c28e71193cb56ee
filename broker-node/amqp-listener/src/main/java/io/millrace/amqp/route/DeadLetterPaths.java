package io.millrace.amqp.route;

import com.google.common.base.Suppliers;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.broker.manage.DeadLetterRoutes;
import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.DeadLetterRoute;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.Namespace;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Routes the keys that the dead letters of a queue can have, with the table that routes the real ones. For one thread. */
public final class DeadLetterPaths implements DeadLetterRoutes {
    private static final int MAX_KEYS = 20;

    private final ClusterImage image;
    private final Namespace namespace;
    private final RouteTable table;
    private final Supplier<Map<String, Keys>> keysByQueue = Suppliers.memoize(this::boundKeys);
    private final Map<String, Reach> reachByExchange = new HashMap<>();

    /** The routing keys with which messages arrive in a queue. */
    private static final class Keys {
        final Set<String> known = new TreeSet<>();
        boolean hasOthers;
    }

    /** @param needsMessage whether a route depends on more than the routing key */
    private record Reach(Map<String, Set<BindingEntry>> bindings, boolean hasQueue, boolean needsMessage) {}

    /** @param table prepared from the image */
    public DeadLetterPaths(ClusterImage image, Namespace namespace, RouteTable table) {
        this.image = image;
        this.namespace = namespace;
        this.table = table;
    }

    @Override
    public @Nullable Result test(Topic topic, QueueEntry queue) {
        DeadLetterRoute route = DeadLetterRoute.of(topic, queue);
        if (route == null
                || route.isFormer()
                || !queue.settings().deadLetterTopic().isEmpty()) {
            return null;
        }
        String exchange = route.exchange();
        Reach reach = reachByExchange.computeIfAbsent(exchange, this::reach);
        Keys keys = route.key() == null ? keysByQueue.get().getOrDefault(queue.name(), new Keys()) : new Keys();
        Map<String, Set<String>> queues = new TreeMap<>();
        if (!reach.needsMessage()) {
            Set<String> tested = new HashSet<>(keys.known);
            tested.add(Objects.requireNonNullElse(route.key(), queue.name()));
            tested.forEach(key -> queues.put(key, queues(exchange, key)));
        }
        boolean isComplete = !reach.needsMessage() && !keys.hasOthers;
        boolean isUnrouted = isComplete && queues.values().stream().allMatch(Set::isEmpty);
        return new Result(route, queues, isComplete, reach.bindings(), problem(exchange, reach, isUnrouted));
    }

    private String problem(String exchange, Reach reach, boolean isUnrouted) {
        if (!exchange.isEmpty() && table.get(exchange) == null) {
            return "does not exist";
        }
        if (!exchange.isEmpty() && !reach.hasQueue()) {
            return "has no binding that leads to a queue";
        }
        return isUnrouted ? "has no route for their routing key" : "";
    }

    /** Returns the queues that a message with a routing key and no headers reaches. */
    public Set<String> queues(String exchange, String key) {
        try {
            // The two bytes are the encoding of a message without properties.
            return table.route(exchange, new RoutedMessage(List.of(key), Map.of(), new byte[2])).stream()
                    .filter(queue -> image.queueTopic(namespace.qualify(queue)) != null)
                    .collect(Collectors.toSet());
        } catch (AmqpException e) {
            return Set.of(); // A dead letter whose search is too expensive reaches no queue either.
        }
    }

    private Map<String, Keys> boundKeys() {
        Map<String, Keys> all = new HashMap<>();
        for (ExchangeEntry source : image.exchanges(namespace).all()) {
            ExchangeMatcher.Type type = ExchangeKind.of(source).type();
            for (BindingEntry binding : source.bindings()) {
                if (binding.target().kind() == BindingEntry.Kind.QUEUE) {
                    Keys keys = all.computeIfAbsent(binding.target().name(), any -> new Keys());
                    boolean isLiteral = type == ExchangeMatcher.Type.DIRECT
                            || (type == ExchangeMatcher.Type.TOPIC && !TopicPattern.hasWildcard(binding.key()));
                    if (isLiteral && keys.known.size() < MAX_KEYS) {
                        keys.known.add(binding.key());
                    } else {
                        keys.hasOthers = true;
                    }
                }
            }
        }
        return all;
    }

    private Reach reach(String first) {
        Map<String, Set<BindingEntry>> bindings = new HashMap<>();
        boolean hasQueue = false;
        boolean needsMessage = false;
        Deque<String> open = new ArrayDeque<>(List.of(first));
        while (!open.isEmpty()) {
            ExchangeEntry exchange = image.exchanges(namespace).get(open.remove());
            if (exchange == null || bindings.put(exchange.name(), exchange.bindings()) != null) {
                continue;
            }
            ExchangeMatcher.Type type = ExchangeKind.of(exchange).type();
            needsMessage |= type == ExchangeMatcher.Type.HEADERS || type == ExchangeMatcher.Type.CONSISTENT_HASH;
            String alternate =
                    Objects.requireNonNull(table.get(exchange.name())).alternate();
            if (alternate != null) {
                open.add(alternate);
            }
            for (BindingEntry binding : exchange.bindings()) {
                if (binding.target().kind() == BindingEntry.Kind.QUEUE) {
                    hasQueue = true;
                } else {
                    open.add(binding.target().name());
                }
            }
        }
        return new Reach(bindings, hasQueue, needsMessage);
    }
}
