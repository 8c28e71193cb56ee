package io.millrace.broker.manage;

import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.MetadataCopy;
import io.millrace.broker.name.Namespace;
import io.millrace.management.BindingDefinition;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.ExchangeMessage;
import io.millrace.management.MessageRequest;
import io.millrace.management.QueueDefinition;
import io.millrace.management.QueueStatistics;
import io.millrace.management.RouteReport;
import io.millrace.management.UnroutableCount;
import io.millrace.record.LogRecord;
import io.millrace.v1.MessageDeath;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * The exchanges, bindings and queues of the caller's namespace, with the rules and permissions of AMQP clients. Lists
 * are sorted, and contain what the caller may describe. Arguments and properties are {@link JsonValues}. Thread safe.
 *
 * <p>Faults: NOT_AUTHORIZED, UNKNOWN_EXCHANGE, UNKNOWN_QUEUE, INVALID_REQUEST for an invalid value or a conflict with
 * what exists, INVALID_CONFIG for a type or a feature that Millrace does not have.
 */
public interface Messaging extends Topology {
    /** Includes the built-in exchanges, and the default exchange, whose name is empty. */
    List<ExchangeDefinition> exchanges(Caller caller);

    ExchangeDefinition exchange(Caller caller, String name);

    /** Omits the implicit bindings of the default exchange. */
    List<BindingDefinition> bindings(Caller caller);

    /** Includes the queues that other protocols have created. */
    List<QueueDefinition> queues(Caller caller);

    QueueDefinition queue(Caller caller, String name);

    /** Returns the statistics of queues, by name. Omits those that do not exist or whose leader does not respond. */
    Map<String, QueueStatistics> statistics(Caller caller, List<String> queues, Duration timeout);

    /** Returns the statistics for a client without a deadline. */
    default Map<String, QueueStatistics> statistics(Caller caller, List<String> queues) {
        return statistics(caller, queues, BrokerSurvey.NO_TIMEOUT);
    }

    /** Returns the number of messages that were ready. */
    long deleteQueue(Caller caller, String name, boolean ifUnused, boolean ifEmpty);

    /** Drops the ready messages, and returns their number. */
    long purge(Caller caller, String queue);

    /** Returns when all its queues have stored the message; false if it was routed to none. */
    boolean publish(Caller caller, ExchangeMessage message);

    /** Publishes a dead letter to the queue of its death. The caller's rights are checked already. */
    CompletableFuture<?> restore(Caller caller, LogRecord record, MessageDeath death);

    /** Takes messages from the head of a queue, and settles them. Does not wait for new ones. */
    List<MessageRequest.Result> get(Caller caller, MessageRequest request);

    /** Returns how a message would be routed, and stores nothing. */
    RouteReport testRoute(Caller caller, ExchangeMessage message);

    UnroutableCount.Listing unroutable(Caller caller, Duration timeout);

    /** Returns declarations that are checked, each as if the earlier ones had been made, but not stored. */
    Declarations preview();

    /** Returns the operations for a dry run. They change only a copy of the metadata. */
    Topology on(MetadataCopy copy);

    /** Returns the routes that the dead letters of a namespace have in an image. */
    DeadLetterRoutes deadLetters(Namespace namespace, ClusterImage image);

    /** Returns the checks that a starting broker applies to its definitions file. */
    DefinitionFile.Checks startChecks();
}
