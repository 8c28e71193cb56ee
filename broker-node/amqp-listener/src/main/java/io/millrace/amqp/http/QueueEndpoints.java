package io.millrace.amqp.http;

import com.google.common.collect.Lists;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.amqp.http.ApiRequest.Scoped;
import io.millrace.broker.access.Caller;
import io.millrace.broker.manage.DefinitionFormat;
import io.millrace.broker.manage.JsonFields;
import io.millrace.broker.manage.Messaging;
import io.millrace.broker.manage.Policies;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;
import io.millrace.management.ExchangeMessage;
import io.millrace.management.MessageRequest;
import io.millrace.management.QueueDefinition;
import io.millrace.management.QueueStatistics;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Queues and their messages. */
record QueueEndpoints(Messaging messaging, Policies policies, ClientEndpoints clients) {
    void addTo(ApiRoutes routes) {
        routes.list("queues", this::list);
        routes.get("queues/:vhost/:name", this::describe);
        routes.add(
                "PUT",
                "queues/:vhost/:name",
                request -> ApiResponse.declared(messaging.declareQueue(
                        request.caller(), DefinitionFormat.queue(request.name(), request.declaration()))));
        routes.add("DELETE", "queues/:vhost/:name", this::delete);
        routes.add("DELETE", "queues/:vhost/:name/contents", this::purge);
        routes.add("POST", "queues/:vhost/:name/get", this::get);
    }

    private ApiResponse list(ApiRequest request) {
        List<Scoped<QueueDefinition>> all = request.collect(messaging::queues);
        List<Scoped<QueueDefinition>> wanted =
                request.view().filter(all, queue -> queue.item().name());
        if (request.query().flag("disable_stats", false) && !request.query().flag("enable_queue_totals", false)) {
            return request.view().page(wanted, all.size(), queue -> json(queue.namespace(), queue.item()));
        }
        Map<QualifiedName, QueueStatistics> statistics = new HashMap<>();
        wanted.stream()
                .collect(Collectors.groupingBy(
                        Scoped::namespace,
                        Collectors.mapping(queue -> queue.item().name(), Collectors.toList())))
                .forEach((namespace, names) -> messaging
                        .statistics(request.caller().in(namespace), names)
                        .forEach((name, values) -> statistics.put(namespace.qualify(name), values)));
        return request.view()
                .page(
                        wanted,
                        all.size(),
                        queue -> StatusFormat.withStatistics(
                                json(queue.namespace(), queue.item()),
                                statistics.get(
                                        queue.namespace().qualify(queue.item().name()))));
    }

    private ApiResponse describe(ApiRequest request) {
        Caller caller = request.caller();
        QueueStatistics statistics =
                messaging.statistics(caller, List.of(request.name())).get(request.name());
        Map<String, @Nullable Object> json = json(caller.namespace(), messaging.queue(caller, request.name()));
        if (statistics == null) { // an autoscaler would read missing counts as an empty queue
            return ApiResponse.error(503, "The queue's leader is unavailable. Try again.");
        }
        json.put("consumer_details", statistics.consumers() == 0 ? List.of() : clients.consumersOfQueue(request));
        return request.view().one(StatusFormat.withStatistics(json, statistics));
    }

    private ApiResponse delete(ApiRequest request) {
        messaging.deleteQueue(
                request.caller(),
                request.name(),
                request.query().flag("if-unused", false),
                request.query().flag("if-empty", false));
        return ApiResponse.NO_CONTENT;
    }

    private ApiResponse purge(ApiRequest request) {
        messaging.purge(request.caller(), request.name());
        return ApiResponse.NO_CONTENT;
    }

    private ApiResponse get(ApiRequest request) {
        JsonFields json = request.json();
        MessageRequest.Settlement settlement = switch (json.choice(
                "ackmode", "ack_requeue_true", "reject_requeue_true", "ack_requeue_false", "reject_requeue_false")) {
            case "ack_requeue_false" -> MessageRequest.Settlement.ACK;
            case "reject_requeue_false" -> MessageRequest.Settlement.REJECT;
            default -> MessageRequest.Settlement.REQUEUE;
        };
        boolean prefersText = json.choice("encoding", "auto", "base64").equals("auto");
        MessageRequest wanted = new MessageRequest(
                request.name(), json.number("count", 1), settlement, json.number("truncate", Integer.MAX_VALUE));
        return ApiResponse.ok(
                Lists.transform(messaging.get(request.caller(), wanted), result -> message(result, prefersText)));
    }

    private static Map<String, Object> message(MessageRequest.Result result, boolean prefersText) {
        ExchangeMessage message = result.message();
        boolean isText =
                prefersText && UnsafeByteOperations.unsafeWrap(message.body()).isValidUtf8();
        Map<String, Object> json = new HashMap<>();
        json.put("exchange", message.exchange());
        json.put("routing_key", message.routingKey());
        json.put("properties", message.properties());
        json.put("redelivered", result.isRedelivered());
        json.put("message_count", result.remaining());
        json.put("payload_bytes", result.bodyBytes());
        json.put("payload_encoding", isText ? "string" : "base64");
        json.put(
                "payload",
                isText
                        ? new String(message.body(), StandardCharsets.UTF_8)
                        : Base64.getEncoder().encodeToString(message.body()));
        return json;
    }

    private Map<String, @Nullable Object> json(Namespace namespace, QueueDefinition queue) {
        return StatusFormat.queue(namespace, queue, policies.effective(namespace, queue));
    }
}
