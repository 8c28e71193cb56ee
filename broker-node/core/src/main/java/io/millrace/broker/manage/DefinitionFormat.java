package io.millrace.broker.manage;

import io.millrace.broker.name.Namespace;
import io.millrace.management.BindingDefinition;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.QueueDefinition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** The JSON objects of RabbitMQ's definitions files, which its HTTP API uses too. The maps are mutable. Pure. */
public final class DefinitionFormat {
    /** The version that tools see. 4.0 and newer would promise that there is no prefetch for a whole channel. */
    public static final String RABBITMQ_VERSION = "3.13.0";

    private static final String POLICY_ARGUMENTS = "policy_arguments";

    private DefinitionFormat() {}

    public static ExchangeDefinition exchange(String name, JsonFields json) {
        return new ExchangeDefinition(
                name,
                json.text("type", "direct"),
                json.flag("durable", true),
                json.flag("auto_delete", false),
                json.flag("internal", false),
                json.table("arguments"));
    }

    public static QueueDefinition queue(String name, JsonFields json) {
        Map<String, @Nullable Object> arguments = new TreeMap<>(json.table("arguments"));
        arguments.remove(QueueDefinition.TYPE_ARGUMENT, "undefined"); // in exports of some RabbitMQ releases
        if (!json.text("type", "classic").equals("classic")) {
            arguments.putIfAbsent(QueueDefinition.TYPE_ARGUMENT, json.text("type"));
        }
        Set<String> ofPolicy = new TreeSet<>(arguments.keySet());
        ofPolicy.retainAll(
                json.values().get(POLICY_ARGUMENTS) instanceof List<?> names ? new HashSet<>(names) : Set.of());
        return new QueueDefinition(
                name,
                json.flag("durable", true),
                json.flag("auto_delete", false),
                QueueDefinition.Kind.SHARED,
                arguments,
                ofPolicy);
    }

    static BindingDefinition binding(JsonFields json) {
        return new BindingDefinition(
                json.text("source"),
                json.text("destination"),
                json.choice("destination_type", "queue", "exchange").equals("queue"),
                json.text("routing_key", ""),
                json.table("arguments"));
    }

    public static Map<String, @Nullable Object> of(Namespace namespace, ExchangeDefinition exchange) {
        Map<String, @Nullable Object> json = item(namespace, exchange.arguments());
        json.put("name", exchange.name());
        json.put("type", exchange.type());
        json.put("durable", exchange.durable());
        json.put("auto_delete", exchange.autoDelete());
        json.put("internal", exchange.internal());
        return json;
    }

    public static Map<String, @Nullable Object> of(Namespace namespace, QueueDefinition queue) {
        Map<String, @Nullable Object> json = item(namespace, queue.arguments());
        json.put("name", queue.name());
        json.put("durable", queue.durable());
        json.put("auto_delete", queue.autoDelete());
        if (!queue.policyArguments().isEmpty()) {
            json.put(POLICY_ARGUMENTS, new TreeSet<>(queue.policyArguments()));
        }
        return json;
    }

    public static Map<String, @Nullable Object> of(Namespace namespace, BindingDefinition binding) {
        Map<String, @Nullable Object> json = item(namespace, binding.arguments());
        json.put("source", binding.source());
        json.put("destination", binding.destination());
        json.put("destination_type", binding.isToQueue() ? "queue" : "exchange");
        json.put("routing_key", binding.routingKey());
        return json;
    }

    private static Map<String, @Nullable Object> item(Namespace namespace, Map<String, @Nullable Object> arguments) {
        Map<String, @Nullable Object> json = new HashMap<>();
        json.put("vhost", namespace.vhost());
        json.put("arguments", arguments);
        return json;
    }
}
