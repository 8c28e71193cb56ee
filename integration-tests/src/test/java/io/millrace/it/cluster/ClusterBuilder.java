package io.millrace.it.cluster;

import io.millrace.client.ClientConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Describes a {@link ForkedCluster}. By default it has three brokers without logins, each in a network namespace if this
 * process may create them.
 */
public final class ClusterBuilder {
    final Path directory;
    final List<String> brokerOptions = new ArrayList<>();
    final Map<Integer, List<String>> wrappers = new HashMap<>();
    final Map<String, String> environment = new HashMap<>();
    int brokers = 3;
    int capacity;
    int otherMachines;
    boolean loopback;
    boolean kafka;
    boolean amqp;
    boolean secured;
    boolean faultyMachines;
    boolean movable;
    UnaryOperator<ClientConfig.Builder> login = UnaryOperator.identity();

    @Nullable
    Path lib;

    ClusterBuilder(Path directory) {
        this.directory = directory;
    }

    /**
     * Sets the number of brokers that start at once, as the seeds. With none, a broker that {@link ForkedCluster#join joins}
     * before {@link ForkedCluster#useSeeds} is standalone.
     */
    public ClusterBuilder brokers(int count) {
        brokers = count;
        return this;
    }

    /** Sets the maximum number of brokers, including those that {@link ForkedCluster#join join} later. */
    public ClusterBuilder capacity(int count) {
        capacity = count;
        return this;
    }

    /** Adds machines for other processes to the {@link Network}. Their numbers follow the {@link #capacity}. */
    public ClusterBuilder otherMachines(int count) {
        otherMachines = count;
        return this;
    }

    /** Uses no network namespaces, so that the brokers can reach a server on loopback. */
    public ClusterBuilder onLoopback() {
        loopback = true;
        return this;
    }

    /** Gives each broker a {@link FaultyMachine}, which needs a C compiler. */
    public ClusterBuilder onFaultyMachines() {
        faultyMachines = true;
        return this;
    }

    /** Allows {@link ForkedCluster#changeAddress}. The bootstrap lists then have both addresses of each broker. */
    public ClusterBuilder movable() {
        movable = true;
        return this;
    }

    /** Serves Kafka's clients at {@link ForkedCluster#kafkaBootstrap}. */
    public ClusterBuilder withKafka() {
        kafka = true;
        return this;
    }

    /** Serves RabbitMQ's clients at {@link ForkedCluster#amqpPort}. */
    public ClusterBuilder withAmqp() {
        amqp = true;
        return this;
    }

    /** Requires TLS and logins. {@link #start} then waits until it has created the {@link Credentials} of an administrator. */
    public ClusterBuilder secured() {
        secured = true;
        return this;
    }

    /** Adds settings of all brokers, each as key=value. */
    public ClusterBuilder settings(String... settings) {
        Stream.of(settings).forEach(setting -> brokerOptions.add("--set=" + setting));
        return this;
    }

    /** Adds command-line options of all brokers. */
    public ClusterBuilder options(String... options) {
        brokerOptions.addAll(List.of(options));
        return this;
    }

    /** Adds environment variables of all brokers. */
    public ClusterBuilder environment(Map<String, String> variables) {
        environment.putAll(variables);
        return this;
    }

    /** Gives TLS and a login to {@link ForkedCluster#admin}. */
    public ClusterBuilder login(UnaryOperator<ClientConfig.Builder> configuration) {
        login = configuration;
        return this;
    }

    /** Starts the brokers from the jars of another build, or from those under test if the directory is null. */
    public ClusterBuilder jars(@Nullable Path jarDirectory) {
        lib = jarDirectory;
        return this;
    }

    /** Runs one broker under a command, such as a tracer. */
    public ClusterBuilder runUnder(int id, List<String> command) {
        wrappers.put(id, command);
        return this;
    }

    /** Starts one broker on loopback for each port, to which a {@link Breakpoint} can attach. */
    public ClusterBuilder debugPorts(List<Integer> ports) {
        for (int id = 1; id <= ports.size(); id++) {
            runUnder(id, Breakpoint.wrapper(ports.get(id - 1)));
        }
        return brokers(ports.size()).onLoopback();
    }

    /** Launches the brokers. {@link ForkedCluster#awaitHealthy} waits for them. */
    public ForkedCluster start() {
        return new ForkedCluster(this);
    }
}
