package io.millrace.amqp.http;

import com.google.common.collect.Lists;
import io.millrace.amqp.server.AmqpLogins;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.core.Core;
import io.millrace.broker.frontend.OpenPort;
import io.millrace.broker.manage.DefinitionFormat;
import io.millrace.broker.manage.Messaging;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.ops.BuildVersion;
import io.millrace.broker.ops.ClusterHealth;
import io.millrace.management.ClientConnection;
import io.millrace.management.QueueDefinition;
import io.millrace.management.QueueStatistics;
import java.lang.management.ManagementFactory;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The overview, nodes and virtual hosts. */
record ClusterEndpoints(int self, Core core, Messaging messaging, ClusterHealth health, List<OpenPort> ports) {
    /** Clients read these as a minimum version. NServiceBus requires stream_queue, although it uses no streams. */
    private static final List<String> FEATURE_FLAGS =
            List.of("implicit_default_bindings", "quorum_queue", "stream_queue");

    private static final List<String> EXCHANGE_TYPES =
            List.of("direct", "fanout", "headers", "topic", "x-consistent-hash", "x-delayed-message");

    void addTo(ApiRoutes routes) {
        routes.get("overview", this::overview);
        routes.get("cluster-name", request -> ApiResponse.ok(Map.of("name", clusterName())));
        routes.get(
                "whoami",
                request -> ApiResponse.ok(Map.of(
                        "name",
                        AmqpLogins.shownUser(request.caller().user()),
                        "tags",
                        List.of(tag(request.caller())))));
        routes.get(
                "feature-flags",
                request -> request.view()
                        .list(
                                FEATURE_FLAGS,
                                name -> Map.of("name", name, "state", "enabled", "stability", "required")));
        routes.get("nodes", request -> request.view().list(nodes(request.caller()), node -> node));
        routes.get(
                "nodes/:name",
                request -> nodes(request.caller()).stream()
                        .filter(node -> request.name().equals(node.get("name")))
                        .findAny()
                        .map(request.view()::one)
                        .orElseGet(() -> ApiResponse.error(404, "There is no node with this name.")));
        routes.get(
                "vhosts",
                request -> request.view()
                        .list(request.callers().stream().map(this::vhost).toList(), vhost -> vhost));
        routes.get("vhosts/:vhost", request -> request.view().one(vhost(request.caller())));
    }

    private String clusterName() {
        return "millrace@" + core.partitions().image().clusterId();
    }

    private static String tag(Caller caller) {
        if (caller.isAdministrator()) {
            return "administrator";
        }
        return caller.may(Operation.MONITOR, Resource.CLUSTER) ? "monitoring" : "management";
    }

    private QueueStatistics totals(Caller caller) {
        List<String> names =
                messaging.queues(caller).stream().map(QueueDefinition::name).toList();
        return messaging.statistics(caller, names).values().stream()
                .reduce(QueueStatistics.ZERO, QueueStatistics::plus);
    }

    private Map<String, Object> vhost(Caller caller) {
        QueueStatistics totals = totals(caller);
        Map<String, Object> json = new HashMap<>(StatusFormat.counts(totals));
        json.putAll(DefinitionFormat.vhost(
                caller.namespace(), core.namespaces().policies().defaultQueueType(caller)));
        json.put("message_stats", StatusFormat.rates(totals));
        json.put("tracing", false);
        return json;
    }

    private ApiResponse overview(ApiRequest request) {
        QueueStatistics totals =
                request.callers().stream().map(this::totals).reduce(QueueStatistics.ZERO, QueueStatistics::plus);
        List<ClientConnection> connections =
                ClientEndpoints.amqp(core.management().clients().list(request.caller()));
        Map<String, Object> objects = new HashMap<>();
        objects.put("queues", request.collect(messaging::queues).size());
        objects.put("exchanges", request.collect(messaging::exchanges).size());
        objects.put("consumers", totals.consumers());
        objects.put("connections", connections.size());
        objects.put(
                "channels",
                connections.stream().mapToInt(each -> each.channels().size()).sum());
        Map<String, Object> json = new HashMap<>();
        json.put("product_name", "Millrace");
        json.put("product_version", BuildVersion.text());
        json.put("rabbitmq_version", DefinitionFormat.RABBITMQ_VERSION);
        json.put("management_version", DefinitionFormat.RABBITMQ_VERSION);
        json.put("cluster_name", clusterName());
        json.put("node", StatusFormat.node(self));
        json.put("rates_mode", "basic");
        json.put("disable_stats", false);
        json.put("exchange_types", Lists.transform(EXCHANGE_TYPES, name -> Map.of("name", name, "enabled", true)));
        json.put(
                "listeners",
                Lists.transform(
                        ports,
                        port -> Map.of(
                                "node",
                                StatusFormat.node(self),
                                "protocol",
                                HealthEndpoints.protocol(port),
                                "ip_address",
                                port.host(),
                                "port",
                                port.number())));
        json.put("object_totals", objects);
        json.put("queue_totals", StatusFormat.counts(totals));
        json.put("message_stats", StatusFormat.rates(totals));
        return request.view().one(json);
    }

    private List<Map<String, Object>> nodes(Caller caller) {
        caller.check(Operation.MONITOR, Resource.CLUSTER);
        Set<Integer> reachable = health.look().reachable();
        return core.partitions().image().brokers().values().stream()
                .filter(broker -> broker.state() != BrokerEntry.State.REMOVED)
                .sorted(Comparator.comparingInt(BrokerEntry::id))
                .map(broker -> node(broker, reachable.contains(broker.id())))
                .toList();
    }

    private Map<String, Object> node(BrokerEntry broker, boolean isRunning) {
        Map<String, Object> json = new HashMap<>();
        json.put("name", StatusFormat.node(broker.id()));
        json.put("type", "disc");
        json.put("running", isRunning);
        json.put("being_drained", broker.state() == BrokerEntry.State.DRAINING);
        json.put("disk_free_alarm", HealthEndpoints.fullDisks(core, self).contains(broker.id()));
        json.put("mem_alarm", false); // admission makes single requests wait instead
        json.put("partitions", List.of()); // Raft has no split brain
        if (broker.id() == self) {
            Runtime runtime = Runtime.getRuntime();
            json.put("mem_used", runtime.totalMemory() - runtime.freeMemory());
            json.put("mem_limit", runtime.maxMemory());
            json.put("disk_free", core.appends().space().usable());
            json.put("uptime", ManagementFactory.getRuntimeMXBean().getUptime());
        }
        return json;
    }
}
