package io.millrace.amqp.core;

import io.millrace.amqp.route.RoutedMessage;
import java.util.List;

/** Remembers the last route of a channel, since most publishers repeat it. Used on the connection's event loop. */
public final class RouteCache {
    /** Larger routes are not kept, since a connection may have thousands of channels. */
    private static final int MAX_QUEUES = 4;

    private final AmqpExchanges exchanges;

    private long version = -1;
    private String exchange = "";
    private List<String> keys = List.of();
    private List<AmqpQueue> queues = List.of();

    public RouteCache(AmqpExchanges exchanges) {
        this.exchanges = exchanges;
    }

    /** Returns the queues of a message, as {@link AmqpExchanges#route} does. */
    public List<AmqpQueue> route(String name, RoutedMessage message) {
        if (!name.isEmpty() && !message.headers().isEmpty()) {
            return exchanges.route(name, message); // an exchange may route by them
        }
        long current = exchanges.version(); // first: the route is at least as new
        if (current != version || !name.equals(exchange) || !message.keys().equals(keys)) {
            List<AmqpQueue> found = exchanges.route(name, message);
            if (found.size() > MAX_QUEUES || message.keys().size() > 1) {
                return found;
            }
            queues = found;
            version = current;
            exchange = name;
            keys = message.keys();
        }
        return queues;
    }
}
