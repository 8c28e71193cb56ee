package io.millrace.amqp.http;

import io.millrace.broker.core.Core;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.frontend.OpenPort;
import io.millrace.broker.ops.Readiness;
import io.millrace.broker.ops.StopCheck;
import io.millrace.broker.ops.StopVerdict;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The health checks. Each answers 200, or 503 with a reason. */
record HealthEndpoints(int self, Core core, FrontEndContext context, InstantSource clock, List<OpenPort> ports) {
    private static final String CHECKS = "health/checks/";

    void addTo(ApiRoutes routes) {
        routes.get(
                CHECKS + "alarms", request -> result(fullDisks(core, self).isEmpty(), "The disk of a broker is full."));
        routes.get(
                CHECKS + "local-alarms",
                request -> result(!core.appends().space().isFull(), "The disk of this broker is full."));
        routes.get(
                CHECKS + "port-listener/:port",
                request -> hasListener(port -> port.number() == request.path().number("port", 0)));
        routes.get(
                CHECKS + "protocol-listener/:name",
                request -> hasListener(port -> serves(port, request.name().toLowerCase(Locale.ROOT))));
        routes.get(CHECKS + "certificate-expiration/:within/:unit", this::certificate);
        routes.get(CHECKS + "node-is-quorum-critical", request -> quorum());
        routes.get(CHECKS + "node-is-mirror-sync-critical", request -> quorum());
        for (String path : List.of(
                CHECKS + "virtual-hosts",
                CHECKS + "is-in-service",
                CHECKS + "ready-to-serve-clients",
                "healthchecks/node",
                "aliveness-test/:vhost")) {
            routes.get(path, request -> {
                Readiness.State state = context.readiness().state();
                return result(state.isReady(), "The broker is not ready: " + String.join("; ", state.reasons()));
            });
        }
    }

    static List<Integer> fullDisks(Core core, int self) {
        List<Integer> full = new ArrayList<>(core.appends()
                .otherDisks()
                .among(core.partitions().image().brokers().keySet()));
        if (core.appends().space().isFull()) {
            full.add(self);
        }
        return full;
    }

    static String protocol(OpenPort port) {
        return port.name().equals("amqp") ? "amqp" : "http";
    }

    private boolean serves(OpenPort port, String name) {
        String protocol = protocol(port);
        boolean isTlsName = name.equals(protocol + "s") || name.equals(protocol + "/ssl");
        return name.replaceFirst("^amqp0-?9-?1$", "amqp").equals(protocol)
                || (isTlsName && context.tls().isOn());
    }

    private ApiResponse hasListener(Predicate<OpenPort> wanted) {
        return result(ports.stream().anyMatch(wanted), "This broker has no such AMQP or management listener.");
    }

    private ApiResponse certificate(ApiRequest request) {
        ChronoUnit unit = ChronoUnit.valueOf(request.path()
                .choice("unit", "days", "weeks", "months", "years")
                .toUpperCase(Locale.ROOT));
        Duration within = unit.getDuration().multipliedBy(request.path().number("within", 0));
        Instant end = Stream.of(context.tls().end(), context.tls().publicEnd())
                .filter(Objects::nonNull)
                .min(Comparator.naturalOrder())
                .orElse(null);
        return result(
                end == null || Duration.between(clock.instant(), end).compareTo(within) > 0,
                "The broker's certificate expires at " + end + ".");
    }

    /** As in RabbitMQ, the check passes on a single broker. */
    private ApiResponse quorum() {
        List<Integer> critical = StopCheck.of(core.partitions(), context.health(), context.nanos())
                .check(
                        self,
                        shard -> shard.replicas().size() > 1 && shard.replicas().contains(self))
                .obstacles()
                .stream()
                .map(StopVerdict.Obstacle::shard)
                .toList();
        return result(critical.isEmpty(), "Without this broker, shards " + critical + " have no majority.");
    }

    private static ApiResponse result(boolean isHealthy, String failure) {
        return isHealthy
                ? ApiResponse.ok(Map.of("status", "ok"))
                : new ApiResponse(503, Map.of("status", "failed", "reason", failure), Map.of());
    }
}
