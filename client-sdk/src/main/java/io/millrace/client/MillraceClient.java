package io.millrace.client;

import io.millrace.client.admin.AdminApis;
import io.millrace.client.cluster.ClusterView;
import io.millrace.client.cluster.Routing;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.BrokerAddress;
import io.millrace.client.transport.ConnectionSettings;
import io.millrace.client.transport.Connections;
import io.millrace.client.transport.TlsFiles;
import io.millrace.common.Threads;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.time.Backoff;
import io.millrace.time.Time;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.random.RandomGenerator;

/**
 * A client for one cluster. Thread safe. Its producers, consumers and workers share its connections and metadata cache,
 * and are closed by {@link #close}.
 */
public final class MillraceClient extends AdminApis implements AutoCloseable {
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
    private final UnaryCalls calls;
    private final Members members;
    private final AtomicWrites atomicWrites;
    private final OpenResources resources = new OpenResources();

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
                        config.namespace(),
                        isRenewable(config) ? config.requestTimeout() : Duration.ZERO)));
    }

    private MillraceClient(ClientConfig config, Time time, List<Interceptor> interceptors, Connections connections) {
        this.config = config;
        this.time = time;
        this.interceptors = new Interceptors(interceptors, System::nanoTime);
        this.connections = connections;
        this.background = background(name);
        if (isRenewable(config)) {
            var _ = background.scheduleWithFixedDelay(connections::renewCredentials, 1, 1, TimeUnit.SECONDS);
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
        this.calls = new UnaryCalls(cluster, config.requestTimeout().toNanos(), Failures::of);
        this.groups = new Groups(calls, positions);
        this.queues = new Queues(calls);
        this.members = new Members(
                cluster, positions, config.clientId(), config.requestTimeout().toNanos(), time, random);
        this.atomicWrites = new AtomicWrites(
                cluster,
                this.interceptors,
                time,
                random,
                config.requestTimeout().toNanos());
        this.admin = new Admin(calls, positions);
    }

    /** Returns whether the credentials are in files, which another program may replace. */
    private static boolean isRenewable(ClientConfig config) {
        TlsFiles tls = TlsConfig.files(config.tls());
        return !(config.token() instanceof TokenSource.Fixed) || (tls != null && tls.certificate() != null);
    }

    /** Uses two threads: one may wait long for a response while the other still refreshes the metadata. */
    private static ScheduledThreadPoolExecutor background(String name) {
        ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(
                2, Threads.named(name + "-background"), new ThreadPoolExecutor.DiscardPolicy());
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return executor;
    }

    public ClientConfig config() {
        return config;
    }

    /** Creates a producer configured by {@link ClientConfig#producer()}. */
    public Producer newProducer() {
        return newProducer(config.producer());
    }

    public Producer newProducer(ProducerConfig settings) {
        Producer producer = new Producer(
                cluster,
                settings,
                interceptors,
                time,
                random,
                background,
                name + "-producer-" + producers.incrementAndGet());
        resources.add(producer::close, producer.closed);
        return producer;
    }

    /**
     * Returns the partition to which Millrace's producers write a key now, for example for {@link AtomicWrite#ifEndsAt}. It
     * asks a broker, because the partition can change when the topic grows.
     *
     * @throws InvalidRequestException if the topic does not exist, or its placement is CLIENT
     */
    public TopicPartition partitionOf(String topic, byte[] key) {
        try {
            int partition =
                    cluster.current(topic, config.requestTimeout().toNanos()).partitionOf(key);
            if (partition < 0) {
                throw Faults.invalid(
                        "topic/" + topic, "the topic's placement is CLIENT, so its keys have no partitions");
            }
            return new TopicPartition(topic, partition);
        } catch (FaultException e) {
            throw Failures.of(e);
        }
    }

    /** Starts building a conditional, all-or-nothing write. */
    public AtomicWrite newAtomicWrite() {
        return new AtomicWrite(atomicWrites);
    }

    /**
     * Creates an exactly-once read-process-write step.
     *
     * @param consumer a consumer that has joined a group, or replays for one
     * @param change maps an input record to its output records, which must all go to one topic
     */
    public Transformation transform(Consumer consumer, Function<ConsumerRecord, List<ProducerRecord>> change) {
        return new Transformation(atomicWrites, positions, consumer, change);
    }

    /** As {@link #transactions(String, Duration)}, with a timeout of 30 s. */
    public Transactions transactions(String transactionalId) {
        return transactions(transactionalId, Transactions.DEFAULT_TIMEOUT);
    }

    /**
     * Starts a transactional producer. Blocks until earlier producers with this ID are fenced, and their open transaction
     * is aborted. Call it once, and keep the result.
     *
     * @param transactionalId unique to this producer, and the same after a restart
     * @param timeout the broker aborts a transaction this long after its first write
     */
    public Transactions transactions(String transactionalId, Duration timeout) {
        return new Transactions(
                new TransactionSession(
                        TransactionSession.coordinatorIn(cluster, calls.timeoutNanos()), transactionalId, timeout),
                interceptors,
                positions);
    }

    /** Returns the admin API for transactions. */
    public TransactionAdmin transactionAdmin() {
        return new TransactionAdmin(calls);
    }

    /** Creates a consumer configured by {@link ClientConfig#consumer()}. */
    public Consumer newConsumer() {
        return newConsumer(config.consumer());
    }

    public Consumer newConsumer(ConsumerConfig settings) {
        Consumer consumer = reader(settings);
        resources.add(consumer::close, consumer.closed);
        return consumer;
    }

    /** Returns a consumer that the caller must close; {@link #close} does not close it. */
    Consumer reader(ConsumerConfig settings) {
        return new Consumer(
                cluster,
                settings,
                positions,
                members,
                admin,
                groups,
                interceptors,
                random,
                config.requestTimeout(),
                cluster.backoff());
    }

    /**
     * Subscribes a handler to topics. Records are processed concurrently, and in order for each key:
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

    /**
     * Returns a handler that calls this one inside the {@link Interceptor}s, as a subscription does. Pass it the records of a
     * poll, so that each is processed in the trace of its producer, and is timed.
     */
    public RecordHandler intercepted(RecordHandler handler) {
        return interceptors.around(handler);
    }

    /** Starts building a search for records of a topic. */
    public SearchBuilder search(String topic) {
        return new SearchBuilder(calls, topic);
    }

    /**
     * Converts the keys and values that begin with a schema ID to JSON. The iterator returns all records in order. It calls a
     * broker as it advances, so it can block and throw a {@link MillraceException}.
     */
    public Iterator<DecodedRecord> decode(List<ConsumerRecord> records) {
        return new DecodingIterator(calls, records, false);
    }

    /** As {@link #decode}, in the form that names each union branch and message. {@link Schemas#encodeExact} reads it. */
    public Iterator<DecodedRecord> decodeExact(List<ConsumerRecord> records) {
        return new DecodingIterator(calls, records, true);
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

    OpenResources resources() {
        return resources;
    }

    /** Returns the admin API for topics and the cluster. */
    public Admin admin() {
        return admin;
    }

    /** Returns the admin API for consumer groups. */
    public Groups groups() {
        return groups;
    }

    /** Returns the API of the schema registry. */
    public Schemas schemas() {
        return new Schemas(calls);
    }

    /** Returns the admin API for work queues. */
    public Queues queues() {
        return queues;
    }

    /**
     * Creates a worker for a work queue. Each message is delivered to one worker, with no limit on processing time, and
     * is retried if the handler fails.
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

    @Override
    protected UnaryCalls calls() {
        return calls;
    }

    Positions positions() {
        return positions;
    }

    /**
     * Closes everything created by this client, in reverse order, and then its connections. Subscriptions wait for
     * running handlers, and producers wait for pending sends.
     *
     * @throws MillraceException as {@link Producer#close()} does
     */
    @Override
    public void close() {
        try {
            resources.close();
        } finally {
            background.shutdownNow();
            connections.close();
        }
    }
}
