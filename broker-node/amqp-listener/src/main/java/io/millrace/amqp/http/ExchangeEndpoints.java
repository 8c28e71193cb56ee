package io.millrace.amqp.http;

import io.millrace.broker.manage.DefinitionFormat;
import io.millrace.broker.manage.JsonFields;
import io.millrace.broker.manage.Messaging;
import io.millrace.broker.manage.Policies;
import io.millrace.broker.name.Namespace;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.ExchangeMessage;
import io.millrace.protocol.Faults;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Exchanges, and publishing. */
record ExchangeEndpoints(Messaging messaging, Policies policies) {
    void addTo(ApiRoutes routes) {
        routes.list(
                "exchanges",
                request -> request.view()
                        .list(request.collect(messaging::exchanges), each -> json(each.namespace(), each.item())));
        routes.get("exchanges/:vhost/:name", this::describe);
        routes.add("PUT", "exchanges/:vhost/:name", this::declare);
        routes.add("DELETE", "exchanges/:vhost/:name", this::delete);
        routes.add("POST", "exchanges/:vhost/:name/publish", this::publish);
    }

    private ApiResponse describe(ApiRequest request) {
        ExchangeDefinition exchange = messaging.exchange(request.caller(), request.exchange("name"));
        return request.view().one(json(request.caller().namespace(), exchange));
    }

    private ApiResponse declare(ApiRequest request) {
        ExchangeDefinition exchange = DefinitionFormat.exchange(request.exchange("name"), request.declaration());
        return ApiResponse.declared(messaging.declareExchange(request.caller(), exchange));
    }

    private ApiResponse delete(ApiRequest request) {
        messaging.deleteExchange(
                request.caller(), request.exchange("name"), request.query().flag("if-unused", false));
        return ApiResponse.NO_CONTENT;
    }

    private ApiResponse publish(ApiRequest request) {
        JsonFields json = request.json();
        ExchangeMessage message = new ExchangeMessage(
                request.exchange("name"), json.text("routing_key"), properties(json), payload(json));
        return ApiResponse.ok(Map.of("routed", messaging.publish(request.caller(), message)));
    }

    /** PHP and Erlang programs write empty headers as an array. */
    private static Map<String, @Nullable Object> properties(JsonFields json) {
        JsonFields sent = new JsonFields(json.table("properties"));
        Map<String, @Nullable Object> properties = new HashMap<>(sent.values());
        if (sent.has("headers")) {
            properties.put("headers", sent.table("headers"));
        }
        return properties;
    }

    private static byte[] payload(JsonFields json) {
        String payload = json.text("payload");
        if (json.choice("payload_encoding", "string", "base64").equals("string")) {
            return payload.getBytes(StandardCharsets.UTF_8);
        }
        try {
            return Base64.getDecoder().decode(payload.replaceAll("\\s", ""));
        } catch (IllegalArgumentException e) {
            throw Faults.invalid("", "'payload' is not valid Base64: " + e.getMessage());
        }
    }

    private Map<String, @Nullable Object> json(Namespace namespace, ExchangeDefinition exchange) {
        Map<String, @Nullable Object> json = DefinitionFormat.of(namespace, exchange);
        String policy = policies.effective(namespace, exchange).policy();
        if (!policy.isEmpty()) {
            json.put("policy", policy);
        }
        return json;
    }
}
