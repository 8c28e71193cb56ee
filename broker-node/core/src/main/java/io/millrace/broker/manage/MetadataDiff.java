package io.millrace.broker.manage;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Rule;
import io.millrace.broker.access.RuleMarker;
import io.millrace.broker.access.Token;
import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.exchange.ExchangeSet;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.policy.PolicySet;
import io.millrace.broker.metadata.policy.StoredPolicy;
import io.millrace.broker.metadata.quota.QuotaKey;
import io.millrace.broker.metadata.quota.QuotaKind;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.placement.Move;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes the difference between two images of the metadata in sentences. They contain no generated names, so that a
 * repeated dry run has the same ones unless its effect has changed. Pure.
 */
public final class MetadataDiff {
    private final ClusterImage before;
    private final ClusterImage after;
    private final Phrases phrases;
    private final List<String> sentences = new ArrayList<>();

    private MetadataDiff(Caller caller, ClusterImage before, ClusterImage after) {
        this.before = before;
        this.after = after;
        this.phrases = new Phrases(caller);
    }

    /** @param nowMillis the removal of tokens that have expired by then is not reported */
    public static List<String> describe(Caller caller, ClusterImage before, ClusterImage after, long nowMillis) {
        MetadataDiff diff = new MetadataDiff(caller, before, after);
        Set<Namespace> earlier = before.namespaces().exchanges().keySet();
        Set<Namespace> later = after.namespaces().exchanges().keySet();
        diff.compare("namespace", earlier, later, namespace -> "namespace " + namespace);
        after.topics().differingFrom(before.topics()).forEach(diff::topic);
        for (Namespace namespace : Sets.union(earlier, later)) {
            diff.exchanges(before.exchanges(namespace), after.exchanges(namespace));
            diff.policies(before.policies(namespace), after.policies(namespace));
        }
        diff.access(nowMillis);
        diff.quotas();
        diff.brokers();
        diff.shards();
        return List.copyOf(diff.sentences);
    }

    private void topic(UUID id) {
        Topic earlier = live(before.topic(id));
        Topic later = live(after.topic(id));
        compare("queue", queues(earlier), queues(later), queue -> phrases.queues(List.of(queue)));
        if (earlier == null && later != null && !later.queueConfig().isDeclared()) {
            sentences.add("Creates topic " + later.name() + ".");
        } else if (earlier != null && later == null) {
            sentences.add("Deletes topic " + earlier.name() + " with all its records.");
        }
    }

    private static @Nullable Topic live(@Nullable Topic topic) {
        return topic == null || topic.state() == Topic.State.DELETING ? null : topic;
    }

    private static Set<String> queues(@Nullable Topic topic) {
        return topic == null ? Set.of() : topic.queues().keySet();
    }

    private void exchanges(ExchangeSet earlier, ExchangeSet later) {
        if (earlier.equals(later)) {
            return;
        }
        add("Creates", "exchange", lacking(later, earlier).map(this::exchange).toList());
        add("Deletes", "exchange", lacking(earlier, later).map(this::exchange).toList());
        add("Adds", "binding", bindings(later, earlier));
        add("Removes", "binding", bindings(earlier, later));
    }

    private static Stream<ExchangeEntry> lacking(ExchangeSet exchanges, ExchangeSet from) {
        return exchanges.all().stream().filter(exchange -> from.get(exchange.name()) == null);
    }

    private String exchange(ExchangeEntry exchange) {
        return phrases.showsExchange(exchange.name())
                ? "the " + (exchange.autoDelete() ? "auto-delete " : "") + exchange.type() + " exchange "
                        + exchange.name()
                : "";
    }

    /** Describes the bindings that another set lacks. */
    private List<String> bindings(ExchangeSet exchanges, ExchangeSet from) {
        List<String> lacking = new ArrayList<>();
        for (ExchangeEntry source : exchanges.all()) {
            ExchangeEntry other = from.get(source.name());
            Sets.difference(source.bindings(), other == null ? Set.of() : other.bindings())
                    .forEach(binding -> lacking.add(binding(source.name(), binding)));
        }
        return lacking;
    }

    private String binding(String source, BindingEntry binding) {
        String target = binding.target().name();
        boolean isToQueue = binding.target().kind() == BindingEntry.Kind.QUEUE;
        if (!phrases.showsExchange(source)
                || !(isToQueue ? phrases.showsQueue(target) : phrases.showsExchange(target))) {
            return "";
        }
        return "the binding from " + source + " to " + (isToQueue ? "queue " : "exchange ") + target
                + (binding.key().isEmpty() ? "" : " for the key '" + binding.key() + "'");
    }

    private void policies(PolicySet earlier, PolicySet later) {
        if (earlier.equals(later)) {
            return;
        }
        Function<StoredPolicy, String> name = policy -> policy.kind().text() + " " + policy.name();
        Map<String, StoredPolicy> former = Maps.uniqueIndex(earlier.all(), name::apply);
        Map<String, StoredPolicy> next = Maps.uniqueIndex(later.all(), name::apply);
        compare("policy definition", former.keySet(), next.keySet(), Function.identity());
        former.forEach((policy, replaced) -> {
            if (!next.getOrDefault(policy, replaced).equals(replaced)) {
                sentences.add("Replaces " + policy + ", which has the pattern '"
                        + replaced.definition().pattern() + "' and the definition "
                        + JsonValues.print(replaced.definition().definition()) + ".");
            }
        });
    }

    private void access(long nowMillis) {
        compare("user", before.access().users().keySet(), after.access().users().keySet(), user -> "user " + user);
        compare(
                "token",
                tokens(before, nowMillis),
                tokens(after, nowMillis),
                token -> (token.isSession()
                                ? "a login session"
                                : token.name().isEmpty() ? "a token" : "the token '" + token.name() + "'")
                        + " of user " + token.user());
        add("Adds", "rule", rules(after, before));
        add("Removes", "rule", rules(before, after));
    }

    private static Set<Token> tokens(ClusterImage image, long nowMillis) {
        return Sets.filter(Set.copyOf(image.access().tokens().values()), token -> !token.isExpired(nowMillis));
    }

    /** Describes the rules that another image lacks. */
    private static List<String> rules(ClusterImage image, ClusterImage from) {
        Set<Rule> lacking =
                Sets.difference(image.access().storedRules(), from.access().storedRules());
        return lacking.stream()
                .filter(rule -> RuleMarker.of(rule) == null)
                .map(rule -> "the rule '" + rule + "'")
                .toList();
    }

    private void quotas() {
        Map<QuotaKey, Long> earlier = before.quotas().limits();
        Map<QuotaKey, Long> later = after.quotas().limits();
        add(
                "Removes",
                "quota",
                Sets.difference(earlier.entrySet(), later.entrySet()).stream()
                        .map(MetadataDiff::quota)
                        .toList());
        add(
                "Sets",
                "quota",
                Sets.difference(later.entrySet(), earlier.entrySet()).stream()
                        .map(MetadataDiff::quota)
                        .toList());
    }

    private static String quota(Map.Entry<QuotaKey, Long> limit) {
        QuotaKey key = limit.getKey();
        String type = key.entity().type().word();
        return "the limit of "
                + Phrases.count(limit.getValue(), key.kind() == QuotaKind.PARTITIONS ? "partition" : "byte")
                + (key.kind().isRate() ? " per second" : "") + " (" + key.kind().word() + ") for "
                + (key.entity().isDefault()
                        ? "each " + type
                        : type + " " + key.entity().name());
    }

    private void brokers() {
        for (BrokerEntry broker : after.brokers().values()) {
            BrokerEntry earlier = before.brokers().get(broker.id());
            if (earlier != null && earlier.state() != broker.state()) {
                sentences.add(
                        switch (broker.state()) {
                            case ACTIVE -> "Reactivates broker " + broker.id() + ".";
                            case DRAINING -> "Drains broker " + broker.id() + ".";
                            case REMOVED -> "Removes broker " + broker.id() + " from the cluster.";
                        });
            }
            if (earlier != null && earlier.certificatesSinceMillis() != broker.certificatesSinceMillis()) {
                sentences.add("Revokes the earlier certificates of broker " + broker.id() + ".");
            }
        }
    }

    private void shards() {
        Set<Integer> moved =
                Move.between(before, after).stream().map(Move::shard).collect(Collectors.toSet());
        Set<Integer> added = Sets.difference(moved, before.shards().keySet());
        Set<Integer> reordered = Sets.filter(
                Sets.difference(after.shards().keySet(), moved),
                shard -> preferredLeader(before, shard) != preferredLeader(after, shard));
        countShards("Adds ", added.size());
        countShards("Moves replicas of ", moved.size() - added.size());
        countShards("Changes the preferred leader of ", reordered.size());
    }

    private static int preferredLeader(ClusterImage image, int shard) {
        return requireNonNull(image.shards().get(shard)).replicas().getFirst();
    }

    private void countShards(String verb, int count) {
        if (count > 0) {
            sentences.add(verb + Phrases.count(count, "shard") + ".");
        }
    }

    private <T> void compare(String noun, Set<T> earlier, Set<T> later, Function<T, String> phrase) {
        add(
                "Creates",
                noun,
                Sets.difference(later, earlier).stream().map(phrase).toList());
        add(
                "Deletes",
                noun,
                Sets.difference(earlier, later).stream().map(phrase).toList());
    }

    /** @param objects an empty phrase stands for one that the caller may not describe */
    private void add(String verb, String noun, Collection<String> objects) {
        List<String> named = objects.stream()
                .filter(one -> !one.isEmpty())
                .sorted()
                .limit(Phrases.MAX_NAMED)
                .toList();
        named.forEach(one -> sentences.add(verb + " " + one + "."));
        if (objects.size() > named.size()) {
            sentences.add(verb + " " + Phrases.count(objects.size() - named.size(), "other " + noun) + ".");
        }
    }
}
