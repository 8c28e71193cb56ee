package io.millrace.amqp.server;

import io.millrace.amqp.publish.Publisher;
import io.millrace.amqp.topology.AmqpQueues;
import io.millrace.amqp.topology.ExchangesByVhost;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.login.ClientLogins;
import io.millrace.broker.manage.UnroutableMeter;
import io.millrace.broker.metadata.topic.NamespaceAdmin;
import io.millrace.broker.tls.BrokerTls;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * What all connections share.
 *
 * @param heartbeat the interval that the broker proposes
 * @param consumerTimeout for the ack of a delivery; zero: unlimited
 * @param maxBodyBytes the maximum size of a message's body
 */
public record Services(
        AmqpQueues queues,
        ExchangesByVhost exchanges,
        Publisher publisher,
        UnroutableMeter unroutable,
        Admission admission,
        BrokerTls tls,
        ClientLogins logins,
        NamespaceAdmin namespaces,
        LongSupplier nanos,

        String product,
        Duration heartbeat,
        Duration consumerTimeout,

        int maxBodyBytes) {}
