package io.millrace.client;

import io.millrace.client.cluster.Backoff;
import io.millrace.client.lanes.Retries;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Flow;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Configures how records are handled; {@link #handle} starts the subscription. A setting that is not set keeps its
 * default. Settings can also be set {@linkplain #with by key}; the methods name the keys. Not thread safe.
 */
public final class SubscriptionBuilder {
    private final MillraceClient client;
    private final List<String> topics;
    private ConsumerConfig consumer;
    private @Nullable String group;
    private String instance = "";
    private String rack = "";
    private Duration sessionTimeout = Duration.ZERO;
    private Duration handoverTimeout = Duration.ZERO;
    private boolean isByLag;
    private StartAt start = StartAt.start();
    private int workers = 1;
    private int maxInFlight = 1000;
    private int maxParked = 100_000;
    private int attempts = 5;
    private Duration backoff = Duration.ofMillis(100);
    private Duration backoffMax = Duration.ofSeconds(10);
    private Duration commitInterval = Duration.ofSeconds(1);
    private Duration drainTimeout = Duration.ofSeconds(30);
    private boolean skipsPoison;
    private @Nullable String deadLetterTopic;

    SubscriptionBuilder(MillraceClient client, List<String> topics) {
        this.client = client;
        this.topics = List.copyOf(topics);
        this.consumer = client.config().consumer();
    }

    /**
     * Joins this consumer group ({@code group}). The subscription shares the partitions with the other members, resumes
     * at the group's committed positions, and commits to them. Members may join and leave at any time; only the
     * partitions that move pause meanwhile. There is no limit on the time that a handler takes. Without a group, the
     * subscription reads all partitions and commits nothing.
     */
    public SubscriptionBuilder group(String name) {
        this.group = name;
        return this;
    }

    /**
     * Sets a static name for this member that survives a restart of the process, such as a host name
     * ({@code instance}). A new member with the same name immediately receives the partitions of the previous one. The
     * previous member is fenced if it is still running.
     */
    public SubscriptionBuilder instance(String name) {
        this.instance = name;
        return this;
    }

    /**
     * Sets the rack in which this member runs ({@code rack}). The group prefers to assign it partitions with a nearby
     * leader, if no other member is worse off for it.
     */
    public SubscriptionBuilder rack(String name) {
        this.rack = name;
        return this;
    }

    /**
     * Sets the session timeout ({@code session.timeout.millis}). If the group receives no heartbeat from this process
     * for this long, it assigns the partitions to other members. 0, the default, selects the timeout of the broker: 10
     * s.
     */
    public SubscriptionBuilder sessionTimeout(Duration timeout) {
        this.sessionTimeout = Settings.within("session.timeout.millis", timeout, Duration.ZERO, Duration.ofMinutes(30));
        return this;
    }

    /**
     * Sets how long this member may keep a partition that is to move to another one ({@code handover.timeout.millis}).
     * During this time, its handlers finish the records that they have begun. After the timeout the partition moves in
     * any case, and the new owner handles again what was not committed. 0, the default: no limit.
     */
    public SubscriptionBuilder handoverTimeout(Duration timeout) {
        this.handoverTimeout = Settings.within("handover.timeout.millis", timeout, Duration.ZERO, Duration.ofDays(1));
        return this;
    }

    /**
     * Assigns partitions by their lag instead of by their number ({@code by.lag}). This applies to the whole group as
     * soon as one member requests it. It is for groups that have a large backlog.
     */
    public SubscriptionBuilder byLag() {
        this.isByLag = true;
        return this;
    }

    /**
     * Sets where reading begins for a group without positions, or for a subscription without a group. Default: at the
     * start.
     */
    public SubscriptionBuilder from(StartAt place) {
        this.start = place;
        return this;
    }

    /**
     * Sets how many records are handled concurrently, each on a thread ({@code workers}). Default: 1, which handles all
     * records in the order in which they are read.
     */
    public SubscriptionBuilder workers(int count) {
        this.workers = Settings.intWithin("workers", count, 1, 10_000);
        return this;
    }

    /** Sets the maximum number of records that are read and not finished ({@code max.in.flight}). Default: 1000. */
    public SubscriptionBuilder maxInFlight(int records) {
        this.maxInFlight = Settings.intWithin("max.in.flight", records, 1, 1 << 20);
        return this;
    }

    /**
     * Sets the maximum number of records behind parked keys per partition ({@code max.parked}). Reading of the
     * partition pauses at this number, until some of the keys resume. Default: 100,000.
     */
    public SubscriptionBuilder maxParked(int records) {
        this.maxParked = Settings.intWithin("max.parked", records, 1, 1 << 20);
        return this;
    }

    /** Sets how often a record is tried before it has failed permanently ({@code attempts}). Default: 5. */
    public SubscriptionBuilder attempts(int count) {
        this.attempts = Settings.intWithin("attempts", count, 1, Integer.MAX_VALUE);
        return this;
    }

    /**
     * Sets the pause after the first failure and its maximum ({@code backoff.millis}, {@code backoff.max.millis}). The
     * pause doubles with each failure. Only the key of the record waits; other keys continue. Default: 100 ms to 10 s.
     */
    public SubscriptionBuilder backoff(Duration first, Duration longest) {
        this.backoff = Settings.within("backoff.millis", first, Duration.ofMillis(1), Duration.ofHours(1));
        this.backoffMax = Settings.within("backoff.max.millis", longest, first, Duration.ofDays(1));
        return this;
    }

    /**
     * Sets how often positions are committed ({@code commit.interval.millis}). After a crash, records that were
     * finished since the last commit are handled again. Default: 1 s.
     */
    public SubscriptionBuilder commitInterval(Duration interval) {
        this.commitInterval =
                Settings.within("commit.interval.millis", interval, Duration.ofMillis(1), Duration.ofHours(1));
        return this;
    }

    /**
     * Sets how long {@link Subscription#close} waits for running handlers before it interrupts them
     * ({@code drain.timeout.millis}). Default: 30 s.
     */
    public SubscriptionBuilder drainTimeout(Duration timeout) {
        this.drainTimeout = Settings.within("drain.timeout.millis", timeout, Duration.ZERO, Duration.ofDays(1));
        return this;
    }

    /**
     * Copies each record that has failed permanently to a dead-letter topic ({@code dead.letter.topic}); its key then
     * continues. The copy has the origin, the number of attempts and the error in the headers
     * {@code millrace-dead-origin}, {@code -attempts} and {@code -error}. By default no record is discarded: the key is
     * {@linkplain Subscription#parked parked}.
     */
    public SubscriptionBuilder deadLettersTo(String topic) {
        this.deadLetterTopic = topic;
        return this;
    }

    /**
     * Discards each record that has failed permanently, and logs a warning ({@code skip.poison}). By default its key is
     * {@linkplain Subscription#parked parked}.
     */
    public SubscriptionBuilder skipPoison() {
        this.skipsPoison = true;
        return this;
    }

    /** Sets how records are fetched. Default: {@link ClientConfig#consumer()}. */
    public SubscriptionBuilder fetching(ConsumerConfig config) {
        this.consumer = config;
        return this;
    }

    /**
     * Reads settings by key; durations are in whole milliseconds. Throws {@link IllegalArgumentException} for an
     * unknown key or an invalid value.
     */
    public SubscriptionBuilder with(Map<String, String> properties) {
        Settings settings = new Settings(properties);
        settings.text("group", this::group);
        settings.text("instance", this::instance);
        settings.text("rack", this::rack);
        settings.millis("session.timeout.millis", this::sessionTimeout);
        settings.millis("handover.timeout.millis", this::handoverTimeout);
        settings.flag("by.lag", value -> isByLag = value);
        settings.integer("workers", value -> workers(Settings.intWithin("workers", value, 1, Integer.MAX_VALUE)));
        settings.integer(
                "max.in.flight",
                value -> maxInFlight(Settings.intWithin("max.in.flight", value, 1, Integer.MAX_VALUE)));
        settings.integer(
                "max.parked", value -> maxParked(Settings.intWithin("max.parked", value, 1, Integer.MAX_VALUE)));
        settings.integer("attempts", value -> attempts(Settings.intWithin("attempts", value, 1, Integer.MAX_VALUE)));
        settings.millis("backoff.millis", value -> backoff = value);
        settings.millis("backoff.max.millis", value -> backoffMax = value);
        settings.millis("commit.interval.millis", this::commitInterval);
        settings.millis("drain.timeout.millis", this::drainTimeout);
        settings.text("dead.letter.topic", this::deadLettersTo);
        settings.flag("skip.poison", value -> skipsPoison = value);
        settings.finish();
        return backoff(backoff, backoffMax);
    }

    /**
     * Starts the subscription: it reads records and passes them to the handler.
     *
     * @throws MillraceException if a topic is unknown. A later error ends the subscription, and
     *     {@link Subscription#await} throws it
     */
    public Subscription handle(RecordHandler handler) {
        RecordHandler intercepted = client.interceptors().around(handler);
        return begin(
                (queue, settling) -> Collections.nCopies(workers, new Worker(queue, settling, intercepted)), () -> {});
    }

    /**
     * Starts the subscription as {@link #handle(RecordHandler)} does, with typed keys and values. A record whose key or
     * value cannot be decoded becomes a poison record at once.
     */
    public <K, V> Subscription handle(Codec<K> keys, Codec<V> values, TypedHandler<K, V> handler) {
        return handle(record -> handler.handle(new TypedRecord<>(record, keys, values)));
    }

    /**
     * Returns the records as a publisher for reactive libraries. Each subscriber reads independently, from its
     * subscription to its cancellation. A record stays unfinished until its {@link Delivery} is finished or has failed;
     * until then, the next record of its key waits. At most {@link #maxInFlight} records are unfinished. The number of
     * workers has no effect, and interceptors are not called.
     */
    public Flow.Publisher<Delivery> publish() {
        return subscriber -> {
            Emitter emitter = new Emitter(subscriber);
            Subscription subscription;
            try {
                subscription = begin((queue, settling) -> List.of(() -> emitter.run(queue, settling)), emitter::end);
            } catch (RuntimeException e) {
                emitter.refuse(e);
                return;
            }
            emitter.begin(subscription);
        };
    }

    /**
     * @param work returns the tasks of the threads that take records from the queue
     * @param afterwards runs when all handlers have ended
     */
    private Subscription begin(BiFunction<WorkQueue, Settling, List<Runnable>> work, Runnable afterwards) {
        if (skipsPoison && deadLetterTopic != null) {
            throw new IllegalArgumentException("skip.poison and dead.letter.topic exclude each other");
        }
        Consumer reader = client.reader(consumer);
        try {
            Subscription subscription = prepare(reader, work, afterwards);
            subscription.start();
            return client.register(subscription);
        } catch (RuntimeException e) {
            reader.close();
            throw e;
        }
    }

    private Subscription prepare(
            Consumer reader, BiFunction<WorkQueue, Settling, List<Runnable>> work, Runnable afterwards) {
        WorkQueue queue = new WorkQueue(
                maxInFlight,
                consumer.prefetchBytes(),
                new Retries(attempts, new Backoff(backoff.toNanos(), backoffMax.toNanos())),
                client.time(),
                client.random());
        Set<TopicPartition> partitions = new TreeSet<>();
        topics.forEach(topic -> partitions.addAll(reader.partitionsOf(topic)));
        String name = client.nextSubscription();
        PoisonPolicy policy = skipsPoison ? PoisonPolicy.SKIP : PoisonPolicy.PARK;
        Runnable atEnd = afterwards;
        if (deadLetterTopic != null) {
            Producer producer = client.newProducer();
            policy = new DeadLetters(producer, deadLetterTopic);
            atEnd = () -> {
                producer.close();
                afterwards.run();
            };
        }
        List<Thread> threads = new ArrayList<>();
        for (Runnable each : work.apply(queue, new Settling(queue, policy))) {
            threads.add(daemon(each, name + "-worker-" + (threads.size() + 1)));
        }
        RecordFeeder intake = new RecordFeeder(reader, queue, maxParked);
        String ofGroup = group;
        PartitionSource allotment = ofGroup == null
                ? new FixedAllotment(reader, queue, partitions, start, commitInterval.toNanos(), System::nanoTime)
                : member(ofGroup, reader, queue, intake, name);
        return new Subscription(intake, allotment, queue, drainTimeout, threads, atEnd, name);
    }

    private PartitionSource member(String ofGroup, Consumer reader, WorkQueue queue, RecordFeeder intake, String name) {
        queue.onQuiet(intake::wakeup);
        return client.members()
                .join(
                        new Members.Profile(
                                ofGroup, topics, start, instance, rack, sessionTimeout, handoverTimeout, isByLag),
                        reader,
                        queue,
                        queue::inHand,
                        intake::order,
                        consumer.outOfRange() != ConsumerConfig.OutOfRange.FAIL,
                        commitInterval,
                        name);
    }

    private static Thread daemon(Runnable task, String name) {
        Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        return thread;
    }
}
