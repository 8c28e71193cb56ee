package io.millrace.broker.command;

import io.millrace.broker.cluster.Peer;
import io.millrace.broker.frontend.OpenPort;
import io.millrace.error.Fault;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A started broker, as {@link BrokerCommand} announces and stops it. */
public interface RunningBroker extends AutoCloseable {
    String host();

    int grpcPort();

    int httpPort();

    String consoleUrl();

    /** Returns the ports for clients: gRPC, HTTP, and those of the front ends. */
    List<OpenPort> clientPorts();

    UUID clusterId();

    /** Returns how other brokers reach this one; null for a standalone broker. */
    @Nullable
    Peer peer();

    /** Returns how to log in for the first time; null if the broker requires no login, or had users at its start. */
    @Nullable
    String firstLogin();

    /** Returns why the cluster rejected this broker, which stopped it; null if that has not happened. */
    @Nullable
    Fault refusal();

    /** Records that the ready line and the ready file are written. */
    void announced();

    /** Waits until the broker has stopped. */
    void awaitClosed();

    @Override
    void close();
}
