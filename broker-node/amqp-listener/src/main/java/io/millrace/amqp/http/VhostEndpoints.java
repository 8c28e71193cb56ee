package io.millrace.amqp.http;

import com.google.common.collect.Lists;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.broker.access.Caller;
import io.millrace.broker.core.Core;
import io.millrace.broker.manage.DefinitionFormat;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.time.Duration;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.function.ToIntFunction;

/**
 * Creates and deletes virtual hosts.
 *
 * @param groupCount counts the groups of a caller's namespace, and throws if it has an open transaction
 */
record VhostEndpoints(Core core, ToIntFunction<Caller> groupCount, LongSupplier nanos) {
    private static final Duration DELETE_TIMEOUT = Duration.ofSeconds(25);

    void addTo(ApiRoutes routes) {
        routes.add("PUT", "vhosts/:name", this::create);
        routes.add("DELETE", "vhosts/:vhost", request -> delete(request.caller()));
    }

    private ApiResponse create(ApiRequest request) {
        Namespace namespace = Namespace.ofVhost(request.name());
        String type = DefinitionFormat.defaultQueueType(request.json());
        boolean isNew = core.namespaces().createIfMissing(request.caller(), namespace);
        // A type that Millrace lacks is ignored, so that the virtual host is still created.
        if (DefinitionFormat.QUEUE_TYPES.contains(type)) {
            core.namespaces().policies().setDefaultQueueType(request.caller().in(namespace), type);
        }
        return ApiResponse.declared(isNew);
    }

    /** Deletes the AMQP queues too, as RabbitMQ does. Data of other protocols prevents the whole deletion. */
    private ApiResponse delete(Caller caller) {
        core.namespaces()
                .delete(
                        caller,
                        caller.namespace(),
                        groupCount,
                        VhostEndpoints::storesOnlyAnAmqpQueue,
                        topics -> deleteTopics(caller, topics));
        return ApiResponse.NO_CONTENT;
    }

    private static boolean storesOnlyAnAmqpQueue(Topic topic) {
        List<AmqpQueue> queues = AmqpQueue.of(List.of(topic));
        return queues.size() == 1 && queues.get(0).isDeclared();
    }

    private void deleteTopics(Caller caller, List<Topic> topics) {
        List<Topics.Deletion> deletions =
                Lists.transform(topics, topic -> new Topics.Deletion(topic.name(), topic.id(), true));
        long deadlineNanos = nanos.getAsLong() + DELETE_TIMEOUT.toNanos();
        for (ItemResult<Topic> result : core.topics().deleteAll(caller, deletions, deadlineNanos)) {
            Fault fault = result.fault();
            if (fault != null && fault.code() != ErrorCode.UNKNOWN_TOPIC) {
                throw fault.asException();
            }
        }
    }
}
