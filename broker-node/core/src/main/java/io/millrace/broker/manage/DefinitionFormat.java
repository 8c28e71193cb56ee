package io.millrace.broker.manage;

import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.management.BindingDefinition;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.PolicyDefinition;
import io.millrace.management.QueueDefinition;
import io.millrace.protocol.Faults;
import java.util.Arrays;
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

    public static final Set<String> QUEUE_TYPES = Set.of("classic", "quorum");

    private static final String POLICY_ARGUMENTS = "policy_arguments";

    private static final String DEFAULT_TYPE = "default_queue_type";
    private static final String OPERATOR_POLICY = "operator_policy";

    private DefinitionFormat() {}

    /** Returns the default queue type of a virtual host, or an empty string if it names none. */
    public static String defaultQueueType(JsonFields vhost) {
        Object nested =
                vhost.values().get("metadata") instanceof Map<?, ?> metadata ? metadata.get(DEFAULT_TYPE) : null;
        for (Object value : Arrays.asList(vhost.values().get(DEFAULT_TYPE), nested)) {
            if (value instanceof String type && !type.equals("undefined")) {
                return type;
            }
        }
        return "";
    }

    /** Fails with INVALID_CONFIG unless a result of {@link #defaultQueueType} is supported. */
    static void checkDefaultQueueType(String type) {
        if (!type.isEmpty() && !QUEUE_TYPES.contains(type)) {
            throw Faults.failed(
                    ErrorCode.INVALID_CONFIG, DEFAULT_TYPE, "'" + DEFAULT_TYPE + "' must be classic or quorum.");
        }
    }

    public static Map<String, Object> vhost(Namespace namespace, String defaultQueueType) {
        return new HashMap<>(Map.of(
                "name",
                namespace.vhost(),
                DEFAULT_TYPE,
                defaultQueueType,
                "metadata",
                Map.of(DEFAULT_TYPE, defaultQueueType)));
    }

    static boolean isOperatorPolicy(JsonFields parameter) {
        return OPERATOR_POLICY.equals(parameter.values().get("component"));
    }

    static PolicyDefinition operatorPolicy(JsonFields parameter) {
        return PolicyFormat.imported(
                PolicyDefinition.Kind.OPERATOR, parameter.text("name"), new JsonFields(parameter.table("value")));
    }

    /** Returns an operator policy as an item of the section {@code parameters}. */
    static Map<String, @Nullable Object> parameter(Namespace namespace, PolicyDefinition policy) {
        Map<String, @Nullable Object> value = PolicyFormat.json(namespace, policy);
        Map<String, @Nullable Object> json = new HashMap<>();
        json.put("component", OPERATOR_POLICY);
        json.put("vhost", value.remove("vhost"));
        json.put("name", value.remove("name"));
        json.put("value", value);
        return json;
    }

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
