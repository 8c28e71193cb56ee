package io.millrace.it.faults.workload;

import com.rabbitmq.client.AuthenticationFailureException;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.millrace.it.cluster.Credentials;
import io.millrace.it.cluster.ForkedCluster;
import java.io.IOException;
import java.util.Random;
import java.util.concurrent.TimeoutException;

/** Connects RabbitMQ's client to the brokers of the testbed. */
public final class AmqpClients {
    public static final int TIMEOUT_MILLIS = 10_000;

    private AmqpClients() {}

    /** Connects to a random broker, which may not be running. */
    static Connection connect(ForkedCluster cluster, Random random) throws IOException, TimeoutException {
        return connect(cluster, 1 + random.nextInt(cluster.capacity()));
    }

    public static Connection connect(ForkedCluster cluster, int broker) throws IOException, TimeoutException {
        ConnectionFactory factory = new ConnectionFactory();
        factory.useSslProtocol(cluster.credentials().sslContext());
        factory.setUsername(Credentials.USER);
        factory.setPassword(cluster.credentials().token());
        factory.setAutomaticRecoveryEnabled(false);
        factory.setConnectionTimeout(TIMEOUT_MILLIS);
        factory.setChannelRpcTimeout(TIMEOUT_MILLIS);
        factory.setHost(cluster.host(broker));
        factory.setPort(cluster.amqpPort(broker));
        try {
            return factory.newConnection();
        } catch (AuthenticationFailureException e) {
            throw new AssertionError("Broker " + broker + " has rejected a valid login", e);
        }
    }
}
