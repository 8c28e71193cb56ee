package io.millrace.broker.manage;

import io.millrace.broker.config.Settings;
import io.millrace.broker.metadata.topic.NamespaceAdmin;
import io.millrace.broker.net.ClientSockets;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * The entry to the management operations. They block, and throw {@link io.millrace.error.FaultException}. Thread
 * safe.
 */
public final class Management {
    private final BrokerSurvey survey;
    private final BrokerDirectory brokers;
    private final Clients clients;
    private final NamespaceAdmin namespaces;
    private final Executor executor;
    private volatile @Nullable Messaging messaging;

    public Management(BrokerSurvey survey, ClientSockets sockets, NamespaceAdmin namespaces, Executor executor) {
        this.survey = survey;
        this.brokers = new BrokerDirectory(survey);
        this.clients = new Clients(survey, sockets);
        this.namespaces = namespaces;
        this.executor = executor;
    }

    /** Returns the threads for the operations. They wait for tasks of the pool for calls, so they must not run on it. */
    public Executor executor() {
        return executor;
    }

    public BrokerSurvey survey() {
        return survey;
    }

    public BrokerDirectory brokers() {
        return brokers;
    }

    public Clients clients() {
        return clients;
    }

    /** Sets the implementation of {@link #messaging}, while the broker starts. */
    public void install(Messaging implementation) {
        messaging = implementation;
    }

    /** Fails with INVALID_CONFIG if this broker has no AMQP listener. */
    public Messaging messaging() {
        Messaging installed = messaging;
        if (installed == null) {
            throw Faults.failed(
                    ErrorCode.INVALID_CONFIG,
                    Settings.AMQP_PORT.key(),
                    "Exchanges and definitions are not available, because the AMQP listener of this broker is starting, or its jar is missing from lib.");
        }
        return installed;
    }

    /** Fails as {@link #messaging} does. */
    public Definitions definitions() {
        return new Definitions(messaging(), namespaces);
    }
}
