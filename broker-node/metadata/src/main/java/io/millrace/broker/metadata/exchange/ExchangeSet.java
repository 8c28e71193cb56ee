package io.millrace.broker.metadata.exchange;

import com.google.protobuf.ByteString;
import io.millrace.broker.metadata.exchange.BindingEntry.Target;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The exchanges of a namespace, by name. The built-in ones always exist. Immutable.
 *
 * @param stored without built-in exchanges that never had a binding
 */
public record ExchangeSet(Map<String, ExchangeEntry> stored) {
    public static final ExchangeSet EMPTY = new ExchangeSet(Map.of());

    private static final Map<String, ExchangeEntry> BUILT_IN = Stream.of(
                    builtIn("amq.direct", "direct"),
                    builtIn("amq.fanout", "fanout"),
                    builtIn("amq.topic", "topic"),
                    builtIn("amq.headers", "headers"),
                    builtIn("amq.match", "headers"))
            .collect(Collectors.toUnmodifiableMap(ExchangeEntry::name, Function.identity()));

    public ExchangeSet {
        stored = Map.copyOf(stored);
    }

    private static ExchangeEntry builtIn(String name, String type) {
        return new ExchangeEntry(name, type, true, false, false, ByteString.EMPTY);
    }

    /** Returns an exchange; null: there is none of this name. */
    public @Nullable ExchangeEntry get(String name) {
        ExchangeEntry entry = stored.get(name);
        return entry == null ? BUILT_IN.get(name) : entry;
    }

    /** Returns all exchanges, with the built-in ones, in no order. */
    public Collection<ExchangeEntry> all() {
        Map<String, ExchangeEntry> all = new HashMap<>(BUILT_IN);
        all.putAll(stored);
        return all.values();
    }

    /** Returns the number of all bindings. */
    public int bindings() {
        return stored.values().stream().mapToInt(one -> one.bindings().size()).sum();
    }

    /** Returns a copy in which this exchange replaces the one of its name. */
    public ExchangeSet with(ExchangeEntry exchange) {
        Map<String, ExchangeEntry> next = new HashMap<>(stored);
        next.put(exchange.name(), exchange);
        return new ExchangeSet(next);
    }

    /** Returns a copy without an exchange and the bindings to it. */
    public ExchangeSet without(String exchange) {
        Map<String, ExchangeEntry> next = new HashMap<>(stored);
        next.remove(exchange);
        return new ExchangeSet(next).unbound(Target.exchange(exchange));
    }

    /** Returns a copy without a binding. An exchange that is declared so is removed with its last one. */
    public ExchangeSet without(ExchangeEntry exchange, BindingEntry binding) {
        ExchangeEntry left = exchange.without(binding::equals);
        return left.autoDelete() && left.bindings().isEmpty() ? without(exchange.name()) : with(left);
    }

    /**
     * Returns a copy without the bindings to a target that is gone. Exchanges that are declared so are removed with
     * their last binding, and then the bindings to them.
     */
    public ExchangeSet unbound(Target gone) {
        Map<String, ExchangeEntry> next = new HashMap<>(stored);
        Deque<Target> targets = new ArrayDeque<>(List.of(gone));
        while (!targets.isEmpty()) {
            Target target = targets.remove();
            for (ExchangeEntry exchange : List.copyOf(next.values())) {
                ExchangeEntry left =
                        exchange.without(binding -> binding.target().equals(target));
                if (left.bindings().size() == exchange.bindings().size()) {
                    continue;
                }
                if (left.autoDelete() && left.bindings().isEmpty()) {
                    next.remove(left.name());
                    targets.add(Target.exchange(left.name()));
                } else {
                    next.put(left.name(), left);
                }
            }
        }
        return next.equals(stored) ? this : new ExchangeSet(next);
    }
}
