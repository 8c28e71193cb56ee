package io.millrace.broker.frontend;

import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.net.ClientSockets;
import io.millrace.broker.net.ConnectionLimit;
import io.millrace.broker.net.PendingLogins;
import io.millrace.broker.ops.ClusterHealth;
import io.millrace.broker.ops.Metrics;
import io.millrace.broker.ops.Reach;
import io.millrace.broker.ops.Readiness;
import io.millrace.broker.periodic.PeriodicTasks;
import io.millrace.broker.tls.BrokerTls;
import io.millrace.time.Time;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The parts of the broker's process that a front-end uses.
 *
 * @param forwarding null: the broker is standalone
 * @param tls of all ports for clients
 * @param connectionLimits creates the limit of a port, by its name for the log
 * @param calls runs calls that block
 * @param relayedCalls runs the calls that other brokers make for their clients; they are never forwarded again
 * @param reads runs reads of records
 * @param timers only passes tasks to the other executors
 * @param tasks runs periodic work, which may block
 * @param time for timestamps
 * @param nanos for timeouts, and for everything that depends on the timers of clients
 * @param isEmbedded whether the broker runs inside another program, where it opens no port that is set to {@code auto}
 */
public record FrontEndContext(
        ClusterHealth health,
        Supplier<Reach> reach,
        Router router,
        @Nullable Forwarding forwarding,
        Metrics metrics,
        BrokerTls tls,
        PendingLogins pendingLogins,
        ClientSockets sockets,
        Readiness readiness,
        Function<String, ConnectionLimit> connectionLimits,
        Executor calls,
        Executor relayedCalls,
        Executor reads,
        ScheduledExecutorService timers,
        PeriodicTasks tasks,
        Time time,
        LongSupplier nanos,
        boolean isEmbedded) {}
