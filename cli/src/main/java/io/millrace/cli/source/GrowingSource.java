package io.millrace.cli.source;

import io.millrace.cli.command.Terminal;
import io.millrace.client.Admin;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.MillraceException;
import io.millrace.client.TopicPartition;
import java.time.Duration;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** Follows whole topics: it also reads the partitions that are added, from their start. For one thread. */
public final class GrowingSource implements RecordSource {
    private static final long CHECK_NANOS = Duration.ofSeconds(5).toNanos();

    private final RecordSource source;
    private final Consumer consumer;
    private final Admin admin;
    private final List<String> topics;
    private final Terminal terminal;
    private long checkedNanos;

    /** The lookup runs in the background, so that an unreachable broker does not delay the records of the others. */
    private CompletableFuture<Set<TopicPartition>> found = CompletableFuture.completedFuture(Set.of());

    public GrowingSource(RecordSource source, Consumer consumer, Admin admin, List<String> topics, Terminal terminal) {
        this.source = source;
        this.consumer = consumer;
        this.admin = admin;
        this.topics = topics;
        this.terminal = terminal;
        this.checkedNanos = terminal.nanos().getAsLong();
    }

    /** Returns all partitions that the topics have now. */
    public static Set<TopicPartition> partitionsOf(Admin admin, Collection<String> topics) {
        Set<TopicPartition> partitions = new LinkedHashSet<>();
        for (String topic : topics) {
            admin.describeTopic(topic)
                    .partitions()
                    .forEach(each -> partitions.add(new TopicPartition(topic, each.partition())));
        }
        return partitions;
    }

    @Override
    public List<ConsumerRecord> poll(Duration timeout) {
        if (found.isDone()) {
            Set<TopicPartition> all = new LinkedHashSet<>(found.join());
            if (!all.isEmpty() && !consumer.assignment().containsAll(all)) {
                all.addAll(consumer.assignment());
                try {
                    consumer.assign(all);
                } catch (MillraceException e) {
                    if (!e.code().isRetryable()) {
                        throw e;
                    }
                    // The next lookup finds these partitions again.
                }
            }
            found = lookIfDue();
        }
        return source.poll(timeout);
    }

    private CompletableFuture<Set<TopicPartition>> lookIfDue() {
        long now = terminal.nanos().getAsLong();
        if (now - checkedNanos < CHECK_NANOS) {
            return CompletableFuture.completedFuture(Set.of());
        }
        checkedNanos = now;
        // The reads report why a topic is unavailable.
        return CompletableFuture.supplyAsync(() -> partitionsOf(admin, topics)).exceptionally(failure -> Set.of());
    }
}
