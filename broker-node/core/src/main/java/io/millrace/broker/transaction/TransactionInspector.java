package io.millrace.broker.transaction;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.replication.read.TransactionReads;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.transaction.Participant;
import io.millrace.replication.state.transaction.Transaction;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/** Describes the transactions whose home shards this broker leads. Thread safe; blocks on the disk. */
public record TransactionInspector(Partitions partitions) {
    private static final int MAX_LISTED = 100_000;
    private static final int MAX_LISTED_CHARACTERS = 8 << 20;
    private static final int PAGE = 1_000;

    /**
     * A transactional ID as its caller knows it.
     *
     * @param startMillis date at which the last transaction began; -1: none has
     * @param ageMillis of the active transaction; -1: there is none
     */
    public record Summary(String id, Transaction transaction, long startMillis, long ageMillis) {}

    /** @param partitions the participants by topic, as far as the caller may describe them */
    public record Description(Summary summary, Map<String, List<Integer>> partitions) {}

    /** Faults: NOT_AUTHORIZED, INVALID_REQUEST, UNKNOWN_TRANSACTION, and those of the home shard. */
    public Description describe(Caller caller, String id) {
        QualifiedName name = TransactionCoordinator.qualify(caller, Operation.DESCRIBE, id);
        Shard home = partitions.shard(partitions.home(name));
        TransactionReads.Described found = find(home, name);
        return describe(caller, home, found);
    }

    static TransactionReads.Described find(Shard home, QualifiedName name) {
        TransactionReads.Described found = home.transactions().describe(name.key());
        if (found == null) {
            throw Faults.failed(
                    ErrorCode.UNKNOWN_TRANSACTION,
                    Resource.transaction(name.name()).path(),
                    "The transactional ID does not exist.");
        }
        return found;
    }

    private Description describe(Caller caller, Shard home, TransactionReads.Described found) {
        Map<String, List<Integer>> byTopic = new TreeMap<>();
        for (Participant one : found.participants()) {
            Topic topic = partitions.image().topic(one.partition().topic());
            if (topic != null && caller.may(Operation.DESCRIBE, Resource.topic(topic.name()))) {
                byTopic.computeIfAbsent(topic.name(), key -> new ArrayList<>())
                        .add(one.partition().number());
            }
        }
        return new Description(summary(home, found.transaction()), byTopic);
    }

    /** Returns the ids that the caller may describe and that match, up to a limit. Active ones come first. */
    public List<Summary> list(Caller caller, Predicate<Summary> filter) {
        List<Shard> led = led();
        Listing listing = new Listing(caller, filter);
        led.forEach(home -> listing.add(home, home.transactions().active()));
        for (Shard home : led) {
            List<Transaction> page = home.transactions().ids(null, PAGE);
            while (!page.isEmpty() && !listing.isFull()) {
                listing.add(home, page);
                page = home.transactions().ids(page.get(page.size() - 1).id(), PAGE);
            }
        }
        return List.copyOf(listing.found.values());
    }

    /**
     * Returns the active transactions that the caller may describe, sorted by ID.
     *
     * @param topics of which a transaction must include one; empty: any
     */
    public List<Summary> active(Caller caller, Set<String> topics, String afterId, int limit) {
        return led().stream()
                .flatMap(home -> home.transactions().active().stream()
                        .filter(one ->
                                isVisible(caller, one) && (topics.isEmpty() || includes(caller, home, one, topics)))
                        .map(one -> summary(home, one)))
                .filter(one -> one.id().compareTo(afterId) > 0)
                .sorted(Comparator.comparing(Summary::id))
                .limit(limit)
                .toList();
    }

    private boolean includes(Caller caller, Shard home, Transaction one, Set<String> topics) {
        TransactionReads.Described found = home.transactions().describe(one.id());
        return found != null
                && !Collections.disjoint(
                        topics, describe(caller, home, found).partitions().keySet());
    }

    private static boolean isVisible(Caller caller, Transaction one) {
        QualifiedName name = QualifiedName.ofKey(one.id());
        return name.namespace().equals(caller.namespace())
                && caller.may(Operation.DESCRIBE, Resource.transaction(name.name()));
    }

    private List<Shard> led() {
        return partitions.image().slots().stream()
                .distinct()
                .filter(id -> partitions.routes().elsewhere(id, "") == null)
                .map(partitions::shard)
                .toList();
    }

    private static Summary summary(Shard home, Transaction one) {
        long start = one.last().startMicros();
        return new Summary(
                QualifiedName.ofKey(one.id()).name(),
                one,
                one.state() == Transaction.State.EMPTY || one.last().number() == 0
                        ? -1
                        : TimeUnit.MICROSECONDS.toMillis(home.time().date(start)),
                one.state().isActive() ? home.time().ageMillis(start) : -1);
    }

    private static final class Listing {
        private final Caller caller;
        private final Predicate<Summary> filter;
        private final Map<String, Summary> found = new LinkedHashMap<>();
        private long characters;

        Listing(Caller caller, Predicate<Summary> filter) {
            this.caller = caller;
            this.filter = filter;
        }

        boolean isFull() {
            return found.size() >= MAX_LISTED || characters >= MAX_LISTED_CHARACTERS;
        }

        void add(Shard home, List<Transaction> transactions) {
            for (Transaction one : transactions) {
                Summary summary = summary(home, one);
                if (!isFull()
                        && isVisible(caller, one)
                        && filter.test(summary)
                        && found.putIfAbsent(summary.id(), summary) == null) {
                    characters += summary.id().length();
                }
            }
        }
    }
}
