package io.millrace.testkit;

import io.millrace.client.ClientConfig;
import io.millrace.client.Interceptor;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The environment of one test: uniquely named topics and groups on the shared broker, a client, and the clock. Its
 * topics, groups and virtual host are deleted when the test ends. Thread safe.
 */
public final class Sandbox implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Sandbox.class);

    private final String bootstrap;
    private final String kafkaAddress;
    private final String amqpAddress;
    private final String registryAddress;
    private final TestClock clock;
    private final Tidying tidying;
    private final String suffix;
    private final List<Guest> guests = new ArrayList<>();
    private @Nullable MillraceClient client;
    private @Nullable String virtualHost;

    /** A client of this sandbox. */
    private record Guest(MillraceClient client, ClientTime time, Line line) {}

    Sandbox(
            String bootstrap,
            String kafkaAddress,
            String amqpAddress,
            String registryAddress,
            TestClock clock,
            Tidying tidying,
            int number) {
        this.bootstrap = bootstrap;
        this.kafkaAddress = kafkaAddress;
        this.amqpAddress = amqpAddress;
        this.registryAddress = registryAddress;
        this.clock = clock;
        this.tidying = tidying;
        this.suffix = "-" + number;
    }

    /** Returns a topic or group name that is unique to this test. The same argument always yields the same name. */
    public String name(String word) {
        return word + suffix;
    }

    /** Creates a topic with one partition, and returns its {@link #name}. */
    public String topic(String word) {
        return topic(word, 1);
    }

    /** Creates a topic, and returns its {@link #name}. */
    public String topic(String word, int partitions) {
        client().admin().createTopic(NewTopic.of(name(word), partitions));
        return name(word);
    }

    /** Returns the test's default client. */
    public synchronized MillraceClient client() {
        if (client == null) {
            client = connect(ClientConfig.of(bootstrap));
        }
        return client;
    }

    /**
     * Returns the broker's {@code host:port}, for clients that the application creates itself. Unlike those from
     * {@link #connect}, such clients do not use the {@link #clock}: they send no heartbeats for the time that a test
     * skips, so their group sessions time out.
     */
    public String bootstrap() {
        return bootstrap;
    }

    /** Returns {@code bootstrap.servers} for Kafka clients. All tests share their topics and groups, so use {@link #name}. */
    public String kafkaBootstrapServers() {
        return kafkaAddress;
    }

    /** Returns {@code schema.registry.url} for serializers. All tests share the subjects, which are not deleted. */
    public String schemaRegistryUrl() {
        return "http://" + registryAddress;
    }

    /** Returns the URI for AMQP clients. It selects the {@link #virtualHost}, so queues and exchanges can have any name. */
    public String amqpUri() {
        return "amqp://guest:guest@" + amqpAddress + "/" + virtualHost();
    }

    /** Returns the name of this test's own virtual host. Millrace clients can use it as their namespace. */
    public synchronized String virtualHost() {
        if (virtualHost == null) {
            client().namespaces().create(name("test"));
            virtualHost = name("test");
        }
        return virtualHost;
    }

    /** Creates an additional client that simulates another process. It must be configured with {@link #bootstrap}. */
    public synchronized MillraceClient connect(ClientConfig config, Interceptor... interceptors) {
        ClientTime time = new ClientTime(clock);
        MillraceClient made = Millrace.connect(config, time, interceptors);
        Line line = new Line(time, () -> ask(made));
        clock.stir().add(line);
        guests.add(new Guest(made, time, line));
        return made;
    }

    private static void ask(MillraceClient client) {
        try {
            var _ = client.admin().listTopics();
        } catch (MillraceException e) {
            LOG.debug("Test client failed to reach the broker", e);
        }
    }

    /** Returns the clock shared by the broker and the clients. */
    public TestClock clock() {
        return clock;
    }

    /**
     * Simulates a hung process: the client stops sending group heartbeats. To trigger a rebalance, call
     * {@link TestClock#advance} with the session timeout, which is 10 s by default. Cover a longer timeout in
     * steps of 10 s.
     */
    public synchronized void hang(MillraceClient one) {
        for (Guest guest : guests) {
            if (guest.client == one) {
                guest.time.stop();
                return;
            }
        }
        throw new IllegalArgumentException("the client does not belong to this sandbox");
    }

    /** Closes this sandbox's clients and deletes its topics, groups and virtual host. */
    @Override
    public synchronized void close() {
        for (Guest guest : guests) {
            clock.stir().remove(guest.line);
            if (guest.time.isStopped()) {
                tidying.closeLater(guest.client);
            } else {
                guest.client.close();
            }
        }
        guests.clear();
        tidying.deleteAll(suffix);
        if (virtualHost != null) {
            tidying.deleteNamespace(virtualHost);
            virtualHost = null;
        }
    }
}
