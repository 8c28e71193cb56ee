package io.millrace.client.admin;

import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.cluster.UnaryCalls;

/** The methods of {@link MillraceClient} that return the APIs of this package. Thread safe. */
public abstract class AdminApis {
    /** Only the client creates instances; see {@link Millrace#connect}. */
    protected AdminApis() {}

    /** Returns the client's connections to the brokers. It is not for applications. */
    protected abstract UnaryCalls calls();

    /** Returns the API for authentication, users, tokens and ACLs. */
    public Access access() {
        return new Access(calls());
    }

    /** Returns the admin API for namespaces. */
    public Namespaces namespaces() {
        return new Namespaces(calls());
    }

    /** Returns the admin API for exchanges and bindings. */
    public Exchanges exchanges() {
        return new Exchanges(calls());
    }

    /** Returns the admin API for the queues of AMQP clients. */
    public AmqpQueues amqpQueues() {
        return new AmqpQueues(calls());
    }

    /** Returns the admin API for the policies of AMQP queues and exchanges. */
    public Policies policies() {
        return new Policies(calls());
    }

    /** Returns the admin API for definitions files. */
    public Definitions definitions() {
        return new Definitions(calls());
    }

    /** Returns the admin API for the connections of AMQP clients. */
    public ClientConnections clientConnections() {
        return new ClientConnections(calls());
    }
}
