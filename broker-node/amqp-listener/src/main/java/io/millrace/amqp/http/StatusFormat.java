package io.millrace.amqp.http;

import com.google.common.base.Strings;
import io.millrace.amqp.server.AmqpLogins;
import io.millrace.broker.manage.DefinitionFormat;
import io.millrace.broker.name.Namespace;
import io.millrace.management.ClientConnection;
import io.millrace.management.EffectivePolicy;
import io.millrace.management.QueueDefinition;
import io.millrace.management.QueueStatistics;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The JSON objects that describe queues and clients, with RabbitMQ's field names. Pure. */
final class StatusFormat {
    private StatusFormat() {}

    static String node(int broker) {
        return "millrace@broker-" + broker;
    }

    /** Adds the statistics of a queue. Null: its leader did not report them. */
    static Map<String, @Nullable Object> withStatistics(
            Map<String, @Nullable Object> queue, @Nullable QueueStatistics statistics) {
        queue.put("state", statistics == null ? "down" : "running");
        if (statistics != null) {
            queue.putAll(counts(statistics));
            queue.put("message_stats", rates(statistics));
            queue.put("consumers", statistics.consumers());
            queue.put("node", node(statistics.leader()));
            queue.put("leader", node(statistics.leader()));
        }
        return queue;
    }

    static Map<String, @Nullable Object> queue(Namespace namespace, QueueDefinition queue, EffectivePolicy effective) {
        Map<String, @Nullable Object> json = DefinitionFormat.of(namespace, queue);
        json.put("type", queue.type());
        json.put("exclusive", queue.kind() == QueueDefinition.Kind.EXCLUSIVE);
        json.put("policy", Strings.emptyToNull(effective.policy()));
        json.put("operator_policy", Strings.emptyToNull(effective.operatorPolicy()));
        json.put("effective_policy_definition", effective.definition());
        Map<String, Object> values = new HashMap<>();
        effective
                .values()
                .forEach(value -> values.put(
                        value.key(), Map.of("value", value.value(), "source", effective.describe(value.source()))));
        json.put("effective_values", values);
        return json;
    }

    static Map<String, Object> counts(QueueStatistics statistics) {
        return Map.of(
                "messages",
                statistics.ready() + statistics.unacked(),
                "messages_ready",
                statistics.ready(),
                "messages_unacknowledged",
                statistics.unacked());
    }

    static Map<String, Object> rates(QueueStatistics statistics) {
        Map<String, Object> json = new HashMap<>();
        Map.of(
                        "publish",
                        statistics.published(),
                        "deliver",
                        statistics.delivered(),
                        "deliver_get",
                        statistics.delivered(),
                        "redeliver",
                        statistics.redelivered(),
                        "ack",
                        statistics.acked())
                .forEach((name, rate) -> putRate(json, name, rate));
        return json;
    }

    private static void putRate(Map<String, Object> json, String name, QueueStatistics.Rate rate) {
        json.put(name, rate.total());
        json.put(name + "_details", Map.of("rate", Math.round(rate.perSecond() * 100) / 100.0));
    }

    static Map<String, Object> connection(ClientConnection connection) {
        Map<String, Object> json = owner(connection);
        json.putAll(peer(connection));
        json.put("id", connection.id());
        json.put("type", "network");
        json.put("protocol", connection.protocol());
        json.put("host", connection.local().host());
        json.put("port", connection.local().port());
        json.put("ssl", connection.isTls());
        json.put("connected_at", connection.connectedMillis());
        putRate(json, "recv_oct", connection.receivedBytes());
        putRate(json, "send_oct", connection.sentBytes());
        json.put("timeout", connection.heartbeatSeconds());
        json.put("channels", connection.channels().size());
        json.put("client_properties", connection.properties());
        Optional.ofNullable(connection.properties().get("connection_name"))
                .ifPresent(name -> json.put("user_provided_name", name));
        return json;
    }

    static String channelName(ClientConnection connection, ClientConnection.Channel channel) {
        return connection.name() + " (" + channel.number() + ")";
    }

    static Map<String, Object> channel(ClientConnection connection, ClientConnection.Channel channel) {
        Map<String, Object> json = owner(connection);
        json.put("name", channelName(connection, channel));
        json.put("number", channel.number());
        json.put("connection_details", peer(connection));
        json.put("consumer_count", channel.consumers().size());
        json.put("prefetch_count", channel.prefetch());
        json.put("global_prefetch_count", channel.globalPrefetch());
        json.put("messages_unacknowledged", channel.unacked());
        json.put("messages_unconfirmed", channel.unconfirmed());
        json.put("confirm", channel.isConfirming());
        json.put("transactional", channel.isTransactional());
        return json;
    }

    static Map<String, Object> consumer(
            ClientConnection connection, ClientConnection.Channel channel, ClientConnection.Consumer consumer) {
        Map<String, Object> details = owner(connection);
        details.putAll(peer(connection));
        details.put("name", channelName(connection, channel));
        details.put("number", channel.number());
        details.put("connection_name", connection.name());
        Map<String, Object> json = new HashMap<>();
        json.put("channel_details", details);
        json.put("consumer_tag", consumer.tag());
        json.put("queue", Map.of("name", consumer.queue(), "vhost", new Namespace(connection.namespace()).vhost()));
        json.put("ack_required", consumer.isAckRequired());
        json.put("exclusive", consumer.isExclusive());
        json.put("prefetch_count", consumer.prefetch());
        json.put("arguments", consumer.priority() == 0 ? Map.of() : Map.of("x-priority", consumer.priority()));
        return json;
    }

    private static Map<String, Object> owner(ClientConnection connection) {
        Map<String, Object> json = new HashMap<>();
        json.put("node", node(connection.broker()));
        json.put("vhost", new Namespace(connection.namespace()).vhost());
        json.put("user", AmqpLogins.shownUser(connection.user()));
        json.put("state", connection.isBlocked() ? "blocked" : "running");
        return json;
    }

    private static Map<String, Object> peer(ClientConnection connection) {
        return Map.of(
                "name",
                connection.name(),
                "peer_host",
                connection.peer().host(),
                "peer_port",
                connection.peer().port());
    }
}
