package io.millrace.amqp.http;

import com.google.common.base.Strings;
import io.millrace.broker.access.Caller;
import io.millrace.broker.http.HttpCall;
import io.millrace.broker.http.HttpRoutes;
import io.millrace.broker.manage.JsonFields;
import io.millrace.broker.metadata.topic.NamespaceAdmin;
import io.millrace.broker.name.Namespace;
import java.util.function.Function;

/** Passes requests to their handlers by method and path. Thread safe once all routes are added. */
final class ApiRoutes {
    private final NamespaceAdmin namespaces;
    private final HttpRoutes<Function<ApiRequest, ApiResponse>> routes = new HttpRoutes<>(
            "This path is not part of the management API of Millrace; see docs/reference/management-api.md. The console is on http.port.");

    ApiRoutes(NamespaceAdmin namespaces) {
        this.namespaces = namespaces;
    }

    void add(String method, String path, Function<ApiRequest, ApiResponse> handler) {
        routes.add(method, "api/" + path, handler);
    }

    void get(String path, Function<ApiRequest, ApiResponse> handler) {
        add("GET", path, handler);
    }

    /** Adds a route for all virtual hosts, and one for a single one. */
    void list(String path, Function<ApiRequest, ApiResponse> handler) {
        get(path, handler);
        get(path + "/:vhost", handler);
    }

    ApiResponse answer(HttpCall call, Caller caller, byte[] body) {
        var match = routes.find(call);
        JsonFields variables = new JsonFields(match.variables());
        Caller inside =
                variables.has("vhost") ? namespaces.enter(caller, Namespace.ofVhost(variables.text("vhost"))) : caller;
        return match.handler()
                .apply(new ApiRequest(
                        inside,
                        variables,
                        new JsonFields(match.query()),
                        body,
                        Strings.nullToEmpty(call.header("X-Reason")),
                        namespaces));
    }
}
