package io.millrace.client;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.client.cluster.Backoff;
import io.millrace.client.cluster.ClusterView;
import io.millrace.client.cluster.Routing;
import io.millrace.client.transport.BrokerAddress;
import io.millrace.client.transport.ConnectionSettings;
import io.millrace.client.transport.Connections;
import io.millrace.time.Time;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * The connection of an application to one cluster. Thread safe. All producers, consumers and workers of a client share
 * its connections and its cached metadata of topics. {@link #close} also closes them.
 */
public final class MillraceClient implements AutoCloseable {
    private static final AtomicInteger NUMBERS = new AtomicInteger();

    private final ClientConfig config;
    private final Interceptors interceptors;
    private final Time time;
    private final RandomGenerator random = new SecureRandom();
    private final String name = "millrace-client-" + NUMBERS.incrementAndGet();
    private final AtomicInteger producers = new AtomicInteger();
    private final AtomicInteger subscriptions = new AtomicInteger();
    private final ScheduledThreadPoolExecutor background;
    private final Connections connections;
    private final ClusterView cluster;
    private final Admin admin;
    private final Positions positions;
    private final Groups groups;
    private final Queues queues;
    private final Access access;
    private final Namespaces namespaces;
    private final Members members;
    private final AtomicWrites atomicWrites;
    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final List<AutoCloseable> opened = new ArrayList<>();

    @GuardedBy("lock")
    private boolean closed;

    MillraceClient(ClientConfig config, Time time, List<Interceptor> interceptors) {
        this(
                config,
                time,
                interceptors,
                new Connections(new ConnectionSettings(
                        config.clientId(),
                        config.connectTimeout(),
                        config.forward(),
                        config.token(),
                        TlsConfig.files(config.tls()),
                        config.namespace())));
    }

    private MillraceClient(ClientConfig config, Time time, List<Interceptor> interceptors, Connections connections) {
        this.config = config;
        this.time = time;
        this.interceptors = new Interceptors(interceptors, System::nanoTime);
        this.connections = connections;
        this.background = background(name);
        if (!(config.token() instanceof TokenSource.Fixed)) {
            var unused = background.scheduleWithFixedDelay(connections::renewLogin, 1, 1, TimeUnit.SECONDS);
        }
        this.cluster = new ClusterView(
                BrokerAddress.parseList(config.bootstrap()),
                config.forward() ? Routing.FORWARDED : Routing.DIRECT,
                connections,
                new Backoff(
                        config.reconnectBackoff().toNanos(),
                        config.reconnectBackoffMax().toNanos()),
                config.metadataMaxAge().toNanos(),
                config.requestTimeout().toNanos(),
                System::nanoTime,
                random,
                background);
        this.positions = new Positions(cluster, config.requestTimeout().toNanos(), random);
        this.groups = new Groups(cluster, config.requestTimeout().toNanos());
        this.queues = new Queues(cluster, config.requestTimeout().toNanos());
        this.access = new Access(cluster, config.requestTimeout().toNanos());
        this.namespaces = new Namespaces(cluster, config.requestTimeout().toNanos());
        this.members = new Members(cluster, positions, config.clientId(), time, random);
        this.atomicWrites = new AtomicWrites(
                cluster,
                this.interceptors,
                time,
                random,
                config.requestTimeout().toNanos());
        this.admin = new Admin(cluster, positions, config.requestTimeout().toNanos());
    }

    /** Uses two threads: one may wait long for a response while the other still refreshes the metadata. */
    private static ScheduledThreadPoolExecutor background(String name) {
        ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(
                2,
                task -> {
                    Thread thread = new Thread(task, name + "-background");
                    thread.setDaemon(true);
                    return thread;
                },
                new ThreadPoolExecutor.DiscardPolicy());
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return executor;
    }

    public ClientConfig config() {
        return config;
    }

    /** Returns a producer with the settings of {@link ClientConfig#producer()}. */
    public Producer newProducer() {
        return newProducer(config.producer());
    }

    public Producer newProducer(ProducerConfig settings) {
        return register(new Producer(
                cluster,
                settings,
                interceptors,
                time,
                random,
                background,
                name + "-producer-" + producers.incrementAndGet()));
    }

    /** Returns a write of several records that are stored atomically and conditionally: all of them or none. */
    public AtomicWrite newAtomicWrite() {
        return new AtomicWrite(atomicWrites);
    }

    /**
     * Returns a transformation: it stores the results of the records that a consumer reads for a group, exactly once.
     *
     * @param consumer a member of a group, or a consumer that has claimed its partitions
     * @param change returns the results for one record; all results are for one topic
     */
    public Transformation transform(Consumer consumer, Function<ConsumerRecord, List<ProducerRecord>> change) {
        return new Transformation(atomicWrites, positions, consumer, change);
    }

    /** Returns a consumer with the settings of {@link ClientConfig#consumer()}. */
    public Consumer newConsumer() {
        return newConsumer(config.consumer());
    }

    public Consumer newConsumer(ConsumerConfig settings) {
        return register(reader(settings));
    }

    /** Returns a consumer that the caller must close; {@link #close} does not close it. */
    Consumer reader(ConsumerConfig settings) {
        return new Consumer(
                cluster, settings, positions, members, admin, random, config.requestTimeout(), cluster.backoff());
    }

    /**
     * Subscribes to topics: a handler receives each record as it arrives, on the configured number of threads. Records
     * of one key are handled in order:
     *
     * <pre>{@code
     * Subscription billing = client.subscribe("orders")
     *         .group("billing")
     *         .workers(16)
     *         .handle(record -> bill(record.value()));
     * }</pre>
     */
    public SubscriptionBuilder subscribe(String topic, String... more) {
        List<String> topics = new ArrayList<>(List.of(more));
        topics.add(0, topic);
        return new SubscriptionBuilder(this, topics);
    }

    Interceptors interceptors() {
        return interceptors;
    }

    Members members() {
        return members;
    }

    Time time() {
        return time;
    }

    RandomGenerator random() {
        return random;
    }

    String nextSubscription() {
        return name + "-subscription-" + subscriptions.incrementAndGet();
    }

    /**
     * Registers a resource that {@link #close} closes. If the client is closed already, closes the resource at once.
     */
    <C extends AutoCloseable> C register(C made) {
        lock.lock();
        try {
            if (!closed) {
                opened.add(made);
                return made;
            }
        } finally {
            lock.unlock();
        }
        closeQuietly(made);
        throw new IllegalStateException("the client is closed");
    }

    /** Returns the administration of topics and of the cluster. */
    public Admin admin() {
        return admin;
    }

    /** Returns the administration of consumer groups and their members. */
    public Groups groups() {
        return groups;
    }

    /** Returns logins, and the administration of users, tokens and rules. */
    public Access access() {
        return access;
    }

    /** Returns the administration of namespaces. */
    public Namespaces namespaces() {
        return namespaces;
    }

    /** Returns the administration of work queues. */
    public Queues queues() {
        return queues;
    }

    /**
     * Processes the messages of a work queue. Each message is delivered to one worker, without a limit on its
     * processing time. A message whose handler fails is retried.
     *
     * <pre>{@code
     * QueueWorker worker = client.work("emails")
     *         .concurrency(16)
     *         .handle(message -> send(message.value()));
     * }</pre>
     */
    public QueueWorkerBuilder work(String queue) {
        return new QueueWorkerBuilder(this, queue);
    }

    ClusterView cluster() {
        return cluster;
    }

    /** Returns the committed positions of groups. */
    public Positions positions() {
        return positions;
    }

    /**
     * Closes everything that was opened from this client, in reverse order of opening, and then the connections. Each
     * subscription waits for its handlers. Each producer waits for the records that it has sent.
     */
    @Override
    public void close() {
        List<AutoCloseable> all;
        lock.lock();
        try {
            closed = true;
            all = new ArrayList<>(opened);
            opened.clear();
        } finally {
            lock.unlock();
        }
        Collections.reverse(all);
        all.forEach(MillraceClient::closeQuietly);
        background.shutdownNow();
        connections.close();
    }

    private static void closeQuietly(AutoCloseable each) {
        if (each instanceof Producer producer) {
            producer.close();
        } else if (each instanceof Consumer consumer) {
            consumer.close();
        } else if (each instanceof Subscription subscription) {
            subscription.close();
        } else if (each instanceof QueueWorker worker) {
            worker.close();
        }
    }
}
