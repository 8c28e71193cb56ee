package io.millrace.broker.metadata.replica;

import com.google.common.collect.Sets;
import com.google.protobuf.Message;
import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.BindingEntry.Kind;
import io.millrace.broker.metadata.exchange.BindingEntry.Target;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.exchange.ExchangeSet;
import io.millrace.broker.metadata.exchange.NamespaceSet;
import io.millrace.broker.metadata.policy.PolicySet;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.BindingRow;
import io.millrace.internal.v1.BindingTarget;
import io.millrace.internal.v1.ExchangeRow;
import io.millrace.internal.v1.ExchangeRows;
import io.millrace.internal.v1.ExchangeRowsOrBuilder;
import io.millrace.internal.v1.NamespaceRow;
import io.millrace.internal.v1.PolicySetRow;
import io.millrace.protocol.RowGroups;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Converts namespaces, exchanges, bindings and policies to and from their rows. Pure. */
final class ExchangeCodec {
    private ExchangeCodec() {}

    static NamespaceRow row(Namespace namespace) {
        return NamespaceRow.newBuilder().setName(namespace.name()).build();
    }

    static ExchangeRow row(Namespace namespace, ExchangeEntry exchange) {
        return ExchangeRow.newBuilder()
                .setNamespace(namespace.stored())
                .setName(exchange.name())
                .setType(exchange.type())
                .setDurable(exchange.durable())
                .setAutoDelete(exchange.autoDelete())
                .setInternal(exchange.internal())
                .setArguments(exchange.arguments())
                .build();
    }

    static BindingRow row(Namespace namespace, String source, BindingEntry binding) {
        return BindingRow.newBuilder()
                .setNamespace(namespace.stored())
                .setSource(source)
                .setTarget(
                        switch (binding.target().kind()) {
                            case QUEUE -> BindingTarget.TO_QUEUE;
                            case EXCHANGE -> BindingTarget.TO_EXCHANGE;
                        })
                .setDestination(binding.target().name())
                .setKey(binding.key())
                .setArguments(binding.arguments())
                .build();
    }

    static ExchangeEntry exchange(ExchangeRow row) {
        return new ExchangeEntry(
                row.getName(),
                row.getType(),
                row.getDurable(),
                row.getAutoDelete(),
                row.getInternal(),
                row.getArguments());
    }

    static BindingEntry binding(BindingRow row) {
        Kind kind = switch (row.getTarget()) {
            case TO_QUEUE -> Kind.QUEUE;
            case TO_EXCHANGE -> Kind.EXCHANGE;
            case UNRECOGNIZED -> throw new IllegalArgumentException("unknown binding target type");
        };
        return new BindingEntry(new Target(kind, row.getDestination()), row.getKey(), row.getArguments());
    }

    /** The rows that differ between two sets. */
    record Difference(List<Message> put, List<Message> gone) {
        boolean isEmpty() {
            return put.isEmpty() && gone.isEmpty();
        }
    }

    @SuppressWarnings("ReferenceEquality") // an unchanged part is the same object
    static Difference difference(NamespaceSet before, NamespaceSet after) {
        List<Message> put = new ArrayList<>();
        List<Message> gone = new ArrayList<>();
        if (before.exchanges() != after.exchanges()) {
            for (Namespace namespace : Sets.union(before.all(), after.all())) {
                if (before.contains(namespace) != after.contains(namespace)) {
                    (after.contains(namespace) ? put : gone).add(row(namespace));
                }
                Map<String, ExchangeEntry> earlier = before.exchanges(namespace).stored();
                Map<String, ExchangeEntry> later = after.exchanges(namespace).stored();
                if (earlier != later) {
                    Sets.union(earlier.keySet(), later.keySet())
                            .forEach(name -> compare(namespace, earlier.get(name), later.get(name), put, gone));
                }
            }
        }
        if (before.policies() != after.policies()) {
            Sets.difference(before.policies().keySet(), after.policies().keySet())
                    .forEach(namespace -> gone.add(PolicySet.EMPTY.row(namespace)));
            after.policies().forEach((namespace, policies) -> {
                if (!policies.equals(before.policies(namespace))) {
                    put.add(policies.row(namespace));
                }
            });
        }
        return new Difference(put, gone);
    }

    private static void compare(
            Namespace namespace,
            @Nullable ExchangeEntry before,
            @Nullable ExchangeEntry after,
            List<Message> put,
            List<Message> gone) {
        if (Objects.equals(before, after)) {
            return;
        }
        Set<BindingEntry> earlier = before == null ? Set.of() : before.bindings();
        Set<BindingEntry> later = after == null ? Set.of() : after.bindings();
        if (before != null) {
            if (after == null) {
                gone.add(row(namespace, before));
            }
            earlier.stream()
                    .filter(one -> !later.contains(one))
                    .forEach(one -> gone.add(row(namespace, before.name(), one)));
        }
        if (after != null) {
            if (before == null || !Objects.equals(before.definition(), after.definition())) {
                put.add(row(namespace, after));
            }
            later.stream()
                    .filter(one -> !earlier.contains(one))
                    .forEach(one -> put.add(row(namespace, after.name(), one)));
        }
    }

    /** Joins rows to messages of about this size. */
    static List<ExchangeRows> parts(List<Message> rows, int bytes) {
        return RowGroups.of(rows, bytes).stream().map(ExchangeCodec::part).toList();
    }

    private static ExchangeRows part(List<Message> rows) {
        ExchangeRows.Builder part = ExchangeRows.newBuilder();
        for (Message row : rows) {
            if (row instanceof ExchangeRow exchange) {
                part.addExchanges(exchange);
            } else if (row instanceof BindingRow binding) {
                part.addBindings(binding);
            } else if (row instanceof NamespaceRow namespace) {
                part.addNamespaces(namespace);
            } else if (row instanceof PolicySetRow policies) {
                part.addPolicies(policies);
            }
        }
        return part.build();
    }

    /** Returns a set with the changes of a {@link #difference}. */
    static NamespaceSet apply(NamespaceSet before, ExchangeRows put, ExchangeRows gone) {
        if (put.equals(ExchangeRows.getDefaultInstance()) && gone.equals(ExchangeRows.getDefaultInstance())) {
            return before;
        }
        Map<Namespace, ExchangeSet> all = new HashMap<>(before.exchanges());
        gone.getNamespacesList().forEach(row -> all.remove(new Namespace(row.getName())));
        put.getNamespacesList().forEach(row -> all.putIfAbsent(new Namespace(row.getName()), ExchangeSet.EMPTY));
        Map<Namespace, ExchangeRows.Builder> putIn = byNamespace(put);
        Map<Namespace, ExchangeRows.Builder> goneFrom = byNamespace(gone);
        ExchangeRows.Builder none = ExchangeRows.newBuilder();
        for (Namespace changed : Sets.union(putIn.keySet(), goneFrom.keySet())) {
            all.computeIfPresent(
                    changed,
                    (any, exchanges) ->
                            apply(exchanges, putIn.getOrDefault(changed, none), goneFrom.getOrDefault(changed, none)));
        }
        Map<Namespace, PolicySet> policies = new HashMap<>(before.policies());
        gone.getPoliciesList().forEach(row -> policies.remove(Namespace.ofStored(row.getNamespace())));
        put.getPoliciesList().forEach(row -> policies.put(Namespace.ofStored(row.getNamespace()), PolicySet.of(row)));
        return new NamespaceSet(all, policies);
    }

    private static Map<Namespace, ExchangeRows.Builder> byNamespace(ExchangeRows rows) {
        Map<Namespace, ExchangeRows.Builder> all = new HashMap<>();
        Function<String, ExchangeRows.Builder> of =
                stored -> all.computeIfAbsent(Namespace.ofStored(stored), any -> ExchangeRows.newBuilder());
        rows.getExchangesList().forEach(row -> of.apply(row.getNamespace()).addExchanges(row));
        rows.getBindingsList().forEach(row -> of.apply(row.getNamespace()).addBindings(row));
        return all;
    }

    private static ExchangeSet apply(ExchangeSet before, ExchangeRowsOrBuilder put, ExchangeRowsOrBuilder gone) {
        Map<String, ExchangeEntry> definitions = new HashMap<>(before.stored());
        gone.getExchangesList().forEach(row -> definitions.remove(row.getName()));
        put.getExchangesList()
                .forEach(row -> definitions.merge(row.getName(), exchange(row), ExchangeCodec::redefined));
        Map<String, Set<BindingEntry>> bindings = new HashMap<>();
        gone.getBindingsList()
                .forEach(row -> changed(bindings, definitions, row.getSource()).remove(binding(row)));
        put.getBindingsList()
                .forEach(row -> changed(bindings, definitions, row.getSource()).add(binding(row)));
        bindings.forEach(
                (source, all) -> definitions.computeIfPresent(source, (name, exchange) -> exchange.withBindings(all)));
        return new ExchangeSet(definitions);
    }

    private static ExchangeEntry redefined(ExchangeEntry before, ExchangeEntry after) {
        return after.withBindings(before.bindings());
    }

    private static Set<BindingEntry> changed(
            Map<String, Set<BindingEntry>> changed, Map<String, ExchangeEntry> exchanges, String source) {
        return changed.computeIfAbsent(source, name -> {
            ExchangeEntry known = exchanges.get(name);
            return new HashSet<>(known == null ? Set.of() : known.bindings());
        });
    }
}
