package io.millrace.amqp.http;

import com.google.common.collect.Lists;
import io.millrace.amqp.server.AmqpLogins;
import io.millrace.broker.manage.Clients;
import io.millrace.management.ClientConnection;
import io.millrace.management.ConnectionListing;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Connections, channels and consumers. */
record ClientEndpoints(Clients clients) {
    private record OpenChannel(ClientConnection connection, ClientConnection.Channel channel) {
        Map<String, Object> json() {
            return StatusFormat.channel(connection, channel);
        }

        Stream<Subscription> consumers() {
            return channel.consumers().stream().map(consumer -> new Subscription(this, consumer));
        }
    }

    private record Subscription(OpenChannel on, ClientConnection.Consumer consumer) {
        Map<String, Object> json() {
            return StatusFormat.consumer(on.connection(), on.channel(), consumer);
        }
    }

    void addTo(ApiRoutes routes) {
        for (String scope : List.of("", "vhosts/:vhost/")) {
            routes.get(
                    scope + "connections",
                    request -> request.view().list(connections(request), StatusFormat::connection));
            routes.get(
                    scope + "channels",
                    request ->
                            request.view().list(channels(connections(request)).toList(), OpenChannel::json));
        }
        routes.get(
                "connections/username/:name",
                request -> request.view().list(ofUser(request), StatusFormat::connection));
        routes.add("DELETE", "connections/username/:name", this::closeOfUser);
        routes.get("connections/:name", request -> request.view().one(StatusFormat.connection(named(request))));
        routes.get(
                "connections/:name/channels",
                request -> request.view().list(channels(List.of(named(request))).toList(), OpenChannel::json));
        routes.add("DELETE", "connections/:name", this::close);
        routes.get("channels/:name", this::channel);
        routes.list(
                "consumers", request -> request.view().list(consumers(request).toList(), Subscription::json));
    }

    private ClientConnection named(ApiRequest request) {
        return clients.find(request.caller(), request.name());
    }

    private ApiResponse close(ApiRequest request) {
        clients.close(request.caller(), request.name(), request.reason());
        return ApiResponse.NO_CONTENT;
    }

    private List<ClientConnection> ofUser(ApiRequest request) {
        return connections(request).stream()
                .filter(connection -> AmqpLogins.shownUser(connection.user()).equals(request.name()))
                .toList();
    }

    private ApiResponse closeOfUser(ApiRequest request) {
        ofUser(request).forEach(connection -> clients.close(request.caller(), connection, request.reason()));
        return ApiResponse.NO_CONTENT;
    }

    /** RabbitMQ's tools know no other protocols. */
    static List<ClientConnection> amqp(ConnectionListing all) {
        return all.connections().stream()
                .filter(connection -> connection.protocol().equals(ClientConnection.AMQP))
                .toList();
    }

    private List<ClientConnection> connections(ApiRequest request) {
        String namespace = request.caller().namespace().name();
        return amqp(clients.list(request.caller())).stream()
                .filter(connection ->
                        !request.hasVhost() || connection.namespace().equals(namespace))
                .sorted(Comparator.comparing(ClientConnection::name))
                .toList();
    }

    private static Stream<OpenChannel> channels(List<ClientConnection> connections) {
        return connections.stream()
                .flatMap(connection ->
                        connection.channels().stream().map(channel -> new OpenChannel(connection, channel)));
    }

    private ApiResponse channel(ApiRequest request) {
        return channels(connections(request))
                .filter(open -> StatusFormat.channelName(open.connection(), open.channel())
                        .equals(request.name()))
                .findAny()
                .map(open -> {
                    Map<String, Object> json = open.json();
                    json.put(
                            "consumer_details",
                            open.consumers().map(Subscription::json).toList());
                    return request.view().one(json);
                })
                .orElseGet(() -> ApiResponse.error(404, "There is no channel with this name."));
    }

    private Stream<Subscription> consumers(ApiRequest request) {
        return channels(connections(request)).flatMap(OpenChannel::consumers);
    }

    /** Returns the consumers of the queue that a request names. */
    List<Map<String, Object>> consumersOfQueue(ApiRequest request) {
        return Lists.transform(
                consumers(request)
                        .filter(each -> each.consumer().queue().equals(request.name()))
                        .toList(),
                Subscription::json);
    }
}
