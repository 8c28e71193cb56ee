package io.millrace.amqp.http;

import io.millrace.broker.access.Caller;
import io.millrace.broker.manage.PolicyFormat;
import io.millrace.broker.metadata.topic.PolicyAdmin;
import io.millrace.management.PolicyDefinition;
import java.util.List;

/** The policies or the operator policies. */
record PolicyEndpoints(PolicyAdmin admin, PolicyDefinition.Kind kind) {
    void addTo(ApiRoutes routes) {
        String path = kind == PolicyDefinition.Kind.POLICY ? "policies" : "operator-policies";
        routes.list(
                path,
                request -> request.view()
                        .list(request.collect(this::list), each -> PolicyFormat.json(each.namespace(), each.item())));
        routes.get(path + "/:vhost/:name", this::describe);
        routes.add("PUT", path + "/:vhost/:name", this::put);
        routes.add("DELETE", path + "/:vhost/:name", this::delete);
    }

    private List<PolicyDefinition> list(Caller caller) {
        return admin.list(caller).stream()
                .filter(policy -> policy.kind() == kind)
                .toList();
    }

    private ApiResponse describe(ApiRequest request) {
        return admin.get(request.caller(), kind, request.name())
                .map(policy ->
                        request.view().one(PolicyFormat.json(request.caller().namespace(), policy)))
                .orElseGet(() -> missing(request));
    }

    private ApiResponse put(ApiRequest request) {
        return ApiResponse.declared(
                admin.put(request.caller(), PolicyFormat.policy(kind, request.name(), request.json())));
    }

    private ApiResponse delete(ApiRequest request) {
        return admin.delete(request.caller(), kind, request.name()) ? ApiResponse.NO_CONTENT : missing(request);
    }

    private ApiResponse missing(ApiRequest request) {
        return ApiResponse.error(404, "There is no " + kind.text() + " '" + request.name() + "'.");
    }
}
