package io.millrace.it.faults.testbed;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Subscription;
import io.millrace.it.load.Meanwhile;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.core.ConditionFactory;

/**
 * A workload or an operation: threads that use the cluster during one round, and the check of their results. The
 * constructor creates the topics. The test's thread then calls {@link #start}, {@link #stopWriters}, {@link #awaitWriters},
 * {@link #verify} and {@link #finish}. A failure in any of the threads fails the test.
 */
public abstract class Activity implements AutoCloseable {
    protected final Round round;
    protected final Testbed testbed;
    protected final Random random;

    private final String name;
    private final List<Meanwhile> writers = new ArrayList<>();
    private final List<Meanwhile> readers = new ArrayList<>();
    private final Deque<AutoCloseable> resources = new ArrayDeque<>();
    private final AtomicLong progress = new AtomicLong();

    protected Activity(String name, Round round, long seed) {
        this.name = name;
        this.round = round;
        this.testbed = round.testbed();
        this.random = new Random(seed);
    }

    public abstract void start() throws Exception;

    /** Checks the results, and returns a summary. The cluster is healthy, the writers have stopped, and the readers still run. */
    public abstract String verify() throws Exception;

    /** Returns a number that grows as long as the activity works from end to end. */
    public long progress() {
        return progress.get();
    }

    protected final void countProgress() {
        progress.incrementAndGet();
    }

    /** Creates a topic with one to four partitions, and returns its name. */
    protected final String createTopic(String suffix) {
        return createTopic(suffix, random.nextInt(1, 5), Map.of());
    }

    protected final String createTopic(String suffix, int partitions, Map<String, String> settings) {
        String topic = round.name(suffix);
        testbed.cluster()
                .createTopic(NewTopic.of(topic, partitions).replicatedBy(3).configuredBy(settings));
        round.addTopic(topic);
        return topic;
    }

    /** Starts a thread that ends before the verification. */
    protected final void startWriter(Meanwhile.Work work) {
        writers.add(Meanwhile.run(name + "-writer-" + writers.size(), work));
    }

    /** Starts a thread that ends after the verification. */
    protected final void startReader(Meanwhile.Work work) {
        readers.add(Meanwhile.run(name + "-reader-" + readers.size(), work));
    }

    /** Closes a subscription together with this activity. The test fails if it ends earlier. */
    protected final void watch(Subscription subscription) {
        own(subscription);
        startReader(running -> {
            while (running.getAsBoolean()) {
                assertThat(subscription.await(Duration.ofMillis(200)))
                        .as("the subscription has ended")
                        .isFalse();
            }
        });
    }

    /** Closes a resource together with this activity. */
    protected final <T extends AutoCloseable> T own(T resource) {
        resources.push(resource);
        return resource;
    }

    /** Returns a new client. The seed decides whether a broker forwards its requests. */
    protected final MillraceClient connect() {
        return own(testbed.connect(random.nextInt(3) == 0));
    }

    protected final <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Awaits a condition, but fails at once if a thread has failed. */
    protected final ConditionFactory eventually(String expectation) {
        return Waits.eventually(name + ": " + expectation).failFast(this::checkThreads);
    }

    public void checkThreads() {
        writers.forEach(Meanwhile::check);
        readers.forEach(Meanwhile::check);
    }

    public final void awaitProgressBeyond(long earlier) {
        eventually("progress").until(() -> progress() > earlier);
    }

    public final void stopWriters() {
        writers.forEach(Meanwhile::close);
    }

    public void awaitWriters() {
        writers.forEach(Meanwhile::finish);
    }

    public final void finish() {
        readers.forEach(Meanwhile::close);
        readers.forEach(Meanwhile::finish);
        close();
    }

    @Override
    public final void close() {
        writers.forEach(Meanwhile::close);
        readers.forEach(Meanwhile::close);
        while (!resources.isEmpty()) {
            try {
                resources.pop().close();
            } catch (Exception e) {
                throw new IllegalStateException("Cannot close a client of " + name, e);
            }
        }
    }

    @Override
    public final String toString() {
        return name;
    }
}
