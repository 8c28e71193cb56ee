package io.millrace.broker.metadata.exchange;

import com.google.protobuf.ByteString;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Predicate;

/**
 * An exchange with the bindings that begin at it. Immutable.
 *
 * @param type known to the protocol's front-end only
 * @param autoDelete the exchange is removed with its last binding
 * @param internal clients cannot publish to it
 * @param arguments a table, encoded by the protocol's front-end in one form for each content
 */
public record ExchangeEntry(
        String name,
        String type,
        boolean durable,
        boolean autoDelete,
        boolean internal,
        ByteString arguments,
        Set<BindingEntry> bindings) {
    public ExchangeEntry {
        bindings = Set.copyOf(bindings);
    }

    /** Creates an exchange without bindings. */
    public ExchangeEntry(
            String name, String type, boolean durable, boolean autoDelete, boolean internal, ByteString arguments) {
        this(name, type, durable, autoDelete, internal, arguments, Set.of());
    }

    /** Returns the exchange without its bindings. */
    public ExchangeEntry definition() {
        return withBindings(Set.of());
    }

    public ExchangeEntry with(BindingEntry binding) {
        Set<BindingEntry> next = new HashSet<>(bindings);
        return next.add(binding) ? withBindings(next) : this;
    }

    /** Returns the exchange without some bindings; the same object if it has none of them. */
    public ExchangeEntry without(Predicate<BindingEntry> which) {
        if (bindings.stream().noneMatch(which)) {
            return this;
        }
        Set<BindingEntry> next = new HashSet<>(bindings);
        next.removeIf(which);
        return withBindings(next);
    }

    /** Returns the exchange with these bindings in place of its own. */
    public ExchangeEntry withBindings(Set<BindingEntry> next) {
        return new ExchangeEntry(name, type, durable, autoDelete, internal, arguments, next);
    }
}
