package io.millrace.broker.manage;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import com.google.common.collect.Streams;
import io.millrace.broker.metadata.policy.StoredPolicy;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.broker.name.NamePattern;
import io.millrace.broker.name.Namespace;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.management.BindingDefinition;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.PolicyDefinition;
import io.millrace.management.QueueDefinition;
import io.millrace.protocol.Faults;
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

    private static final int MAX_START_PROBLEMS = 100;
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

    /** An invalid field of an item. Its line is found only for a message, because that parses the text again. */
    private record Problem(Item<?> item, String field, String cause) {}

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
                                item -> PolicyFormat.imported(PolicyDefinition.Kind.POLICY, item.text("name"), item))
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
        file.forEachOther(item -> {});
        file.refuse(file.startProblems(checks, maxBatchBytes));
        return file;
    }

    /** Returns the first reasons for which {@link #parseStrictly} would refuse this file. */
    List<String> describeStartProblems(Checks checks, int maxBatchBytes) {
        return Stream.concat(
                        repeatedKeys().map(key -> "The " + key.title() + " is a duplicate. " + key.value()),
                        startProblems(checks, maxBatchBytes)
                                .limit(MAX_START_PROBLEMS)
                                .map(problem -> "The " + problem.item().title() + " is invalid in line "
                                        + JsonValues.lineOf(json, path(problem)) + ": "
                                        + Ascii.truncate(problem.cause(), MAX_SHOWN_NAME, "...")))
                .limit(MAX_START_PROBLEMS)
                .toList();
    }

    /** Returns the keys that their object has twice. The value of each is a sentence about it. */
    Stream<Item<String>> repeatedKeys() {
        return JsonValues.repeatedNames(json, MAX_START_PROBLEMS).stream()
                .map(key -> new Item<>(
                        key.name(),
                        0,
                        "key",
                        null,
                        key.name(),
                        "It is repeated in line " + key.line()
                                + ", and an import uses only its last value. Merge the values."));
    }

    private Stream<Problem> startProblems(Checks checks, int maxBatchBytes) {
        return Streams.concat(
                mergedNamespaces(),
                problems(vhosts, DefinitionFormat::checkDefaultQueueType),
                Stream.concat(vhosts.stream(), contents()).flatMap(DefinitionFile::invalidVhostName),
                problems(topics, topic -> TopicFormat.check(topic, maxBatchBytes)),
                problems(exchanges, checks::exchange),
                problems(queues, checks::queue),
                problems(policies, policy -> {
                    var _ = StoredPolicy.of(policy);
                }));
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
        refuse(problems(policies, policy -> {
            var _ = new NamePattern(policy.pattern(), false);
        }));
    }

    /** Refuses virtual hosts such as {@code shop} and {@code /shop}, whose queues would be merged. */
    void checkDistinctNamespaces() {
        refuse(mergedNamespaces());
    }

    private Stream<Problem> mergedNamespaces() {
        Map<Namespace, String> names = new HashMap<>();
        Stream.Builder<Problem> problems = Stream.builder();
        for (Item<String> vhost : vhosts) {
            String other = names.putIfAbsent(Namespace.ofVhost(vhost.name()), vhost.name());
            if (other != null && !other.equals(vhost.name())) {
                problems.add(new Problem(
                        vhost,
                        "name",
                        "It maps to the same namespace as '" + other + "'. Rename one of them in the file."));
            }
        }
        return problems.build();
    }

    private static Stream<Problem> invalidVhostName(Item<?> item) {
        Fault fault =
                Objects.requireNonNullElse(item.vhost(), Namespace.DEFAULT).nameFault();
        return fault == null ? Stream.empty() : Stream.of(new Problem(item, "vhost", fault.message()));
    }

    private static <T> Stream<Problem> problems(List<Item<T>> items, Consumer<T> check) {
        return items.stream().mapMulti((item, problems) -> {
            try {
                check.accept(item.value());
            } catch (FaultException e) {
                problems.accept(
                        new Problem(item, e.fault().resource(), e.fault().message()));
            }
        });
    }

    private void refuse(Stream<Problem> problems) {
        problems.findFirst().ifPresent(first -> {
            throw invalid("The " + first.item().title(), path(first), first.cause());
        });
    }

    private static List<String> path(Problem problem) {
        return path(problem.item().section(), problem.item().index(), problem.field());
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
