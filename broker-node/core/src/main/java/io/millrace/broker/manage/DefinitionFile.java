package io.millrace.broker.manage;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import com.google.common.collect.Streams;
import io.millrace.broker.metadata.policy.StoredPolicy;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.broker.name.NamePattern;
import io.millrace.broker.name.Namespace;
import io.millrace.common.Faults;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.management.BindingDefinition;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.PolicyDefinition;
import io.millrace.management.QueueDefinition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The content of a definitions file. Faults are INVALID_REQUEST, and name the line. Immutable. */
public final class DefinitionFile {
    private static final Set<String> SECTIONS =
            Set.of("vhosts", "topics", "exchanges", "queues", "bindings", "policies");
    private static final int MAX_POLICIES = 10_000;

    /** Bounds the heap of the compiled patterns to about 20 MB. */
    private static final int MAX_PATTERN_CHARACTERS = 200_000;

    private static final int MAX_KIND_LENGTH = 32;
    private static final int MAX_SHOWN_NAME = 520;

    /** The value of a virtual host is its default queue type, or empty. */
    final List<Item<String>> vhosts;

    final List<Item<Topics.Request>> topics;
    final List<Item<ExchangeDefinition>> exchanges;
    final List<Item<QueueDefinition>> queues;
    final List<Item<BindingDefinition>> bindings;
    final List<Item<PolicyDefinition>> policies;

    private final byte[] json;
    private final JsonFields root;

    /**
     * An object in a section of the file.
     *
     * @param vhost null if the object names none
     */
    record Item<T>(
            String section,
            int index,
            String kind,
            @Nullable Namespace vhost,
            String name,
            T value) {
        <V> Item<V> with(String otherKind, V otherValue) {
            return new Item<>(section, index, otherKind, vhost, name, otherValue);
        }

        String shownName() {
            return Ascii.truncate(name, MAX_SHOWN_NAME, "...");
        }

        String title() {
            return kind + " '" + shownName() + "'";
        }
    }

    /** The checks of declarations that need no broker. They throw {@link FaultException}. */
    public interface Checks {
        void exchange(ExchangeDefinition exchange);

        void queue(QueueDefinition queue);
    }

    private DefinitionFile(byte[] json, boolean refusesDuplicates) {
        this.json = json;
        root = new JsonFields(JsonValues.parseObject(json, refusesDuplicates));
        if (SECTIONS.stream().noneMatch(root::has) && !root.has("users") && !root.has("parameters")) {
            throw Faults.invalid(
                    "",
                    "The JSON object is not a definitions file: it has no vhosts, topics, exchanges, queues, bindings or policies.");
        }
        vhosts = items("vhosts", "vhost", DefinitionFormat::defaultQueueType);
        topics = items("topics", "topic", TopicFormat::topic);
        exchanges = items("exchanges", "exchange", item -> DefinitionFormat.exchange(item.text("name"), item));
        queues = items("queues", "queue", item -> DefinitionFormat.queue(item.text("name"), item));
        bindings = items("bindings", "binding", DefinitionFormat::binding);
        policies = Stream.concat(
                        items(
                                "policies",
                                "policy",
                                item -> PolicyFormat.policy(PolicyDefinition.Kind.POLICY, item.text("name"), item))
                                .stream(),
                        items(
                                "parameters",
                                "policy",
                                DefinitionFormat::isOperatorPolicy,
                                DefinitionFormat::operatorPolicy))
                .toList();
    }

    /** Reads a file whose items may still fail one by one. */
    static DefinitionFile parse(byte[] json) {
        DefinitionFile file = new DefinitionFile(json, false);
        file.checkPatterns();
        return file;
    }

    /** Reads a file, and refuses it if an item is invalid or unsupported, whatever the cluster contains. */
    public static DefinitionFile parseStrictly(byte[] json, Checks checks, int maxBatchBytes) {
        DefinitionFile file = new DefinitionFile(json, true);
        file.checkPatterns();
        file.checkDistinctNamespaces();
        file.check(file.vhosts, DefinitionFormat::checkDefaultQueueType);
        Stream.concat(file.vhosts.stream(), file.contents()).forEach(file::checkVhostName);
        file.forEachOther(item -> {});
        file.check(file.topics, topic -> TopicFormat.check(topic, maxBatchBytes));
        file.check(file.exchanges, checks::exchange);
        file.check(file.queues, checks::queue);
        file.check(file.policies, policy -> {
            var unused = StoredPolicy.of(policy);
        });
        return file;
    }

    private <T> List<Item<T>> items(String section, String kind, Function<JsonFields, T> parser) {
        return items(section, kind, any -> true, parser).toList();
    }

    private <T> Stream<Item<T>> items(
            String section, String kind, Predicate<JsonFields> filter, Function<JsonFields, T> parser) {
        List<JsonFields> objects;
        try {
            objects = root.objects(section);
        } catch (FaultException e) {
            throw invalid(
                    "Section '" + section + "'", List.of(section), e.fault().message());
        }
        return IntStream.range(0, objects.size())
                .filter(index -> filter.test(objects.get(index)))
                .mapToObj(index -> {
                    JsonFields object = objects.get(index);
                    try {
                        String field = section.equals("vhosts") ? "name" : "vhost";
                        Namespace vhost = object.has(field) ? Namespace.ofVhost(object.text(field)) : null;
                        return new Item<>(section, index, kind, vhost, name(section, object), parser.apply(object));
                    } catch (FaultException e) {
                        throw invalid(
                                "Item " + (index + 1) + " of '" + section + "'",
                                path(section, index, e.fault().resource()),
                                e.fault().message());
                    }
                });
    }

    private static String name(String section, JsonFields object) {
        if (section.equals("bindings")) {
            return object.text("source") + " -> " + object.text("destination");
        }
        return SECTIONS.contains(section) ? object.text("name") : object.text("name", object.text("user", ""));
    }

    private void checkPatterns() {
        if (policies.size() > MAX_POLICIES
                || policies.stream()
                                .mapToLong(item -> item.value().pattern().length())
                                .sum()
                        > MAX_PATTERN_CHARACTERS) {
            throw Faults.invalid(
                    "",
                    "A file can have at most " + MAX_POLICIES + " policies, whose patterns have "
                            + MAX_PATTERN_CHARACTERS
                            + " characters in total, so nothing was imported. Split the file by virtual host.");
        }
        check(policies, policy -> {
            var unused = new NamePattern(policy.pattern(), false);
        });
    }

    /** Refuses virtual hosts such as {@code shop} and {@code /shop}, whose queues would be merged. */
    void checkDistinctNamespaces() {
        Map<Namespace, String> names = new HashMap<>();
        for (Item<String> vhost : vhosts) {
            String other = names.putIfAbsent(Namespace.ofVhost(vhost.name()), vhost.name());
            if (other != null && !other.equals(vhost.name())) {
                throw invalid(
                        vhost,
                        "name",
                        "It maps to the same namespace as '" + other + "'. Rename one of them in the file.");
            }
        }
    }

    private void checkVhostName(Item<?> item) {
        Fault fault =
                Objects.requireNonNullElse(item.vhost(), Namespace.DEFAULT).nameFault();
        if (fault != null) {
            throw invalid(item, "vhost", fault.message());
        }
    }

    private <T> void check(List<Item<T>> items, Consumer<T> check) {
        for (Item<T> item : items) {
            try {
                check.accept(item.value());
            } catch (FaultException e) {
                throw invalid(item, e.fault().resource(), e.fault().message());
            }
        }
    }

    private FaultException invalid(Item<?> item, String field, String cause) {
        return invalid("The " + item.title(), path(item.section(), item.index(), field), cause);
    }

    private FaultException invalid(String what, List<String> path, String cause) {
        return Faults.invalid(
                "",
                what + " is invalid in line " + JsonValues.lineOf(json, path) + ", so nothing was imported: " + cause);
    }

    private static List<String> path(String section, int index, String field) {
        return Stream.concat(
                        Stream.of(section, Integer.toString(index)),
                        Splitter.on('/').splitToStream(field))
                .toList();
    }

    /** Returns the line in which an item begins. This parses the text again. */
    int line(Item<?> item) {
        return JsonValues.lineOf(json, path(item.section(), item.index(), ""));
    }

    /** Returns the items that are created inside a namespace. */
    Stream<Item<?>> contents() {
        return Streams.concat(
                topics.stream(), exchanges.stream(), queues.stream(), bindings.stream(), policies.stream());
    }

    /** Passes the items that are never imported. The value of each is the reason. */
    void forEachOther(Consumer<Item<String>> action) {
        root.values().forEach((section, value) -> {
            if (!SECTIONS.contains(section)
                    && value instanceof List<?> items
                    && items.stream().allMatch(Map.class::isInstance)) {
                String kind = Ascii.truncate(section, MAX_KIND_LENGTH, "...")
                        .replaceFirst("s$", "")
                        .replace('_', ' ');
                items(section, kind, item -> !DefinitionFormat.isOperatorPolicy(item), item -> reason(section))
                        .forEach(action);
            }
        });
    }

    private static String reason(String section) {
        return switch (section) {
            case "users" -> "Users are not imported. Create them with 'millrace user create'.";
            case "permissions", "topic_permissions" ->
                "Permissions are not imported. Grant them with 'millrace allow'.";
            default -> "Millrace has no equivalent.";
        };
    }
}
