package io.millrace.amqp.route;

import io.millrace.amqp.route.Binding.Destination;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/** All exchanges, by name. Immutable. */
public record RouteTable(Map<String, ExchangeMatcher> exchanges) {
    public RouteTable {
        exchanges = Map.copyOf(exchanges);
    }

    /** Returns an exchange; null: there is none. The default exchange, whose name is empty, is none of these. */
    public @Nullable ExchangeMatcher get(String name) {
        return exchanges.get(name);
    }

    /**
     * Returns the names of the queues that a message belongs to, each one once. Queues that the default exchange finds
     * may not exist.
     *
     * @throws io.millrace.amqp.wire.AmqpException if the search is too expensive
     */
    public Set<String> route(String exchange, RoutedMessage message) {
        return route(exchange, message, true, (name, found) -> {});
    }

    /** Returns the queues that a message reaches without passing a delayed message exchange. */
    public Set<String> routeUndelayed(String exchange, RoutedMessage message) {
        return route(exchange, message, false, (name, found) -> {});
    }

    /** Returns the exchanges that a message passes, in order, each with the destinations of its matching bindings. */
    Map<String, Collection<Destination>> trace(String exchange, RoutedMessage message) {
        Map<String, Collection<Destination>> passed = new LinkedHashMap<>();
        var _ = route(exchange, message, true, passed::put);
        return passed;
    }

    private Set<String> route(
            String exchange,
            RoutedMessage message,
            boolean followsDelays,
            BiConsumer<String, Collection<Destination>> onPassed) {
        if (exchange.isEmpty()) {
            return new TreeSet<>(message.keys());
        }
        Set<String> queues = new TreeSet<>();
        Search search = new Search(message);
        Set<String> seen = new HashSet<>();
        Deque<String> open = new ArrayDeque<>(List.of(exchange));
        while (!open.isEmpty()) {
            String name = open.remove();
            ExchangeMatcher next = exchanges.get(name);
            if (!seen.add(name) || (next != null && next.isDelaying() && !followsDelays)) {
                continue;
            }
            Collection<Destination> found = next == null ? List.of() : next.route(search);
            onPassed.accept(name, found);
            String alternate = next == null ? null : next.alternate();
            if (found.isEmpty() && alternate != null) {
                open.add(alternate);
            }
            for (Destination one : found) {
                if (one.isQueue()) {
                    queues.add(one.name());
                } else {
                    open.add(one.name());
                }
            }
        }
        return queues;
    }
}
