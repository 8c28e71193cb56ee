package io.millrace.amqp.route;

import com.google.common.base.Ascii;
import com.google.common.base.Strings;
import io.millrace.amqp.route.Binding.Destination;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.exchange.ExchangeSet;
import io.millrace.management.BindingDefinition;
import io.millrace.management.RouteReport;
import io.millrace.management.RouteReport.Candidate;
import io.millrace.management.RouteReport.Outcome;
import io.millrace.management.RouteReport.Step;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;

/** Explains what each exchange does with one message. The decisions are those of the real routing. */
public final class RouteExplainer {
    private static final int MAX_STEPS = 100;
    private static final int MAX_BINDINGS = 20;

    private final RouteTable table;
    private final ExchangeSet stored;
    private final RoutedMessage message;
    private final Predicate<Destination> isVisible;
    private final Search search;
    private final String key;

    /** @param table prepared from {@code stored} */
    public RouteExplainer(
            RouteTable table, ExchangeSet stored, RoutedMessage message, Predicate<Destination> isVisible) {
        this.table = table;
        this.stored = stored;
        this.message = message;
        this.isVisible = isVisible;
        this.search = new Search(message);
        this.key = message.keys().get(0);
    }

    /** @param isQueue whether a queue with this name exists */
    public RouteReport explain(String exchange, Predicate<String> isQueue) {
        List<String> queues =
                table.route(exchange, message).stream().filter(isQueue).toList();
        List<Step> steps = exchange.isEmpty()
                ? List.of(defaultStep(!queues.isEmpty()))
                : table.trace(exchange, message).entrySet().stream()
                        .filter(passed -> isVisible.test(new Destination(false, passed.getKey())))
                        .limit(MAX_STEPS)
                        .map(passed -> step(passed.getKey(), Set.copyOf(passed.getValue())))
                        .toList();
        return new RouteReport(
                !queues.isEmpty(),
                queues.stream()
                        .filter(name -> isVisible.test(new Destination(true, name)))
                        .toList(),
                steps);
    }

    private Step defaultStep(boolean isRouted) {
        String rule = "The default exchange routes to the queue whose name is the routing key.";
        return isRouted
                ? new Step("", Outcome.MATCHED, rule, List.of(), "")
                : new Step("", Outcome.NO_QUEUE, rule + " There is no queue '" + key + "'.", List.of(), "");
    }

    private Step step(String name, Set<Destination> found) {
        ExchangeEntry entry = stored.get(name);
        ExchangeMatcher matcher = table.get(name);
        if (entry == null || matcher == null) {
            return new Step(name, Outcome.NO_EXCHANGE, "The exchange does not exist.", List.of(), "");
        }
        ExchangeKind kind = ExchangeKind.of(entry);
        List<Candidate> candidates = candidates(entry, kind, found);
        if (!found.isEmpty()) {
            return new Step(name, Outcome.MATCHED, "At least one binding matches.", candidates, "");
        }
        String alternate = Objects.requireNonNullElse(matcher.alternate(), "");
        String next = alternate.isEmpty() ? "" : " The message goes to the alternate exchange '" + alternate + "'.";
        if (entry.bindings().isEmpty()) {
            return new Step(name, Outcome.NO_BINDINGS, "The exchange has no bindings." + next, candidates, alternate);
        }
        String compared = kind.type() == ExchangeMatcher.Type.HEADERS ? "the headers" : "the routing key '" + key + "'";
        return new Step(name, Outcome.NO_MATCH, "No binding matches " + compared + "." + next, candidates, alternate);
    }

    private List<Candidate> candidates(ExchangeEntry exchange, ExchangeKind kind, Set<Destination> found) {
        Comparator<Binding> closestFirst = Comparator.comparing((Binding one) -> !found.contains(one.to()))
                .thenComparingInt(one -> -similarity(one.key()))
                .thenComparing(Binding::key)
                .thenComparing(one -> one.to().name());
        return exchange.bindings().stream()
                .map(Binding::of)
                .filter(one -> isVisible.test(one.to()))
                .sorted(closestFirst)
                .limit(MAX_BINDINGS)
                .map(one -> new Candidate(
                        new BindingDefinition(
                                exchange.name(), one.to().name(), one.to().isQueue(), one.key(), one.arguments()),
                        found.contains(one.to()) && matches(kind, one) ? "" : mismatch(kind, one)))
                .sorted(Comparator.comparing(one -> !one.mismatch().isEmpty()))
                .toList();
    }

    private int similarity(String bindingKey) {
        String given = Ascii.toLowerCase(key);
        String wanted = Ascii.toLowerCase(bindingKey);
        return Strings.commonPrefix(given, wanted).length()
                + Strings.commonSuffix(given, wanted).length();
    }

    private boolean matches(ExchangeKind kind, Binding binding) {
        return !new ExchangeMatcher(kind, false, null, List.of(binding))
                .route(search)
                .isEmpty();
    }

    private String mismatch(ExchangeKind kind, Binding binding) {
        return switch (kind.type()) {
            case DIRECT ->
                "the key is not '" + binding.key() + "'"
                        + (TopicPattern.hasWildcard(binding.key()) ? "; only topic exchanges have wildcards" : "");
            case TOPIC -> TopicPattern.mismatch(binding.key(), key);
            case HEADERS -> new HeadersCondition(binding.arguments()).mismatch(search);
            case CONSISTENT_HASH -> "the hash selects another binding";
            case FANOUT -> throw new IllegalStateException("every binding of a fanout exchange matches");
        };
    }
}
