package io.millrace.amqp.http;

import com.google.common.collect.Lists;
import io.millrace.broker.manage.Definitions;
import io.millrace.management.DefinitionsScope;
import io.millrace.management.ImportReport;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** The export and the import of definitions. */
record DefinitionEndpoints(Definitions definitions) {
    private static final int NAMED_FAILURES = 10;

    void addTo(ApiRoutes routes) {
        routes.list("definitions", request -> ApiResponse.ok(definitions.document(request.caller(), scope(request))));
        routes.add("POST", "definitions", this::apply);
        routes.add("POST", "definitions/:vhost", this::apply);
        for (String absent : List.of("parameters", "vhost-limits")) {
            routes.list(absent, request -> ApiResponse.ok(List.of()));
        }
        routes.get("global-parameters", request -> ApiResponse.ok(List.of()));
    }

    private static DefinitionsScope scope(ApiRequest request) {
        return request.hasVhost() ? DefinitionsScope.NAMESPACE : DefinitionsScope.CLUSTER;
    }

    private ApiResponse apply(ApiRequest request) {
        ImportReport report = definitions.apply(request.caller(), scope(request), request.body());
        Map<String, Object> json = new HashMap<>();
        json.put(
                "imported",
                Map.of(
                        "vhosts",
                        report.namespaces(),
                        "exchanges",
                        report.exchanges(),
                        "queues",
                        report.queues(),
                        "bindings",
                        report.bindings(),
                        "topics",
                        report.topics(),
                        "policies",
                        report.policies()));
        json.put("dropped_messages", report.droppedMessages());
        json.put(
                "skipped",
                Lists.transform(
                        report.skipped(),
                        item -> Map.of(
                                "kind",
                                item.kind(),
                                "vhost",
                                item.vhost(),
                                "name",
                                item.name(),
                                "reason",
                                item.reason(),
                                "failed",
                                item.isFailure())));
        List<ImportReport.Skipped> failures = report.skipped().stream()
                .filter(ImportReport.Skipped::isFailure)
                .toList();
        if (failures.isEmpty()) {
            return ApiResponse.ok(json);
        }
        json.put("error", "bad_request");
        json.put(
                "reason",
                failures.stream()
                        .limit(NAMED_FAILURES)
                        .map(item -> "\n" + item.kind() + " '" + item.name() + "': " + item.reason())
                        .collect(Collectors.joining(
                                "", "The import is incomplete; " + failures.size() + " item(s) failed:", "")));
        return new ApiResponse(400, json, Map.of());
    }
}
