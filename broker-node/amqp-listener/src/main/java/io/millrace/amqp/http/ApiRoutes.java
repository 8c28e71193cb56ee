package io.millrace.amqp.http;

import com.google.common.base.Splitter;
import com.google.common.base.Strings;
import io.millrace.broker.access.Caller;
import io.millrace.broker.http.HttpCall;
import io.millrace.broker.manage.JsonFields;
import io.millrace.broker.metadata.topic.NamespaceAdmin;
import io.millrace.broker.name.Namespace;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Passes requests to their handlers by method and path. Thread safe once all routes are added. */
final class ApiRoutes {
    private final NamespaceAdmin namespaces;
    private final List<Route> routes = new ArrayList<>();

    /** @param segments those that start with a colon are variables */
    private record Route(String method, List<String> segments, Function<ApiRequest, ApiResponse> handler) {
        boolean matches(List<String> path) {
            return path.size() == segments.size()
                    && IntStream.range(0, path.size())
                            .allMatch(i -> segments.get(i).startsWith(":")
                                    || segments.get(i).equals(path.get(i)));
        }

        JsonFields variables(List<String> path) {
            Map<String, @Nullable Object> values = new HashMap<>();
            IntStream.range(0, path.size())
                    .filter(i -> segments.get(i).startsWith(":"))
                    .forEach(i -> values.put(segments.get(i).substring(1), path.get(i)));
            return new JsonFields(values);
        }
    }

    ApiRoutes(NamespaceAdmin namespaces) {
        this.namespaces = namespaces;
    }

    void add(String method, String path, Function<ApiRequest, ApiResponse> handler) {
        routes.add(new Route(method, Splitter.on('/').splitToList("api/" + path), handler));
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
        List<String> path;
        Map<String, @Nullable Object> query = new HashMap<>();
        try {
            QueryStringDecoder target = new QueryStringDecoder(call.target());
            // Empty segments stay, so that a missing name cannot select another resource.
            path = Splitter.on('/')
                    .splitToStream(target.rawPath().replaceAll("^/+|/$", ""))
                    .map(segment -> QueryStringDecoder.decodeComponent(segment.replace("+", "%2B")))
                    .toList();
            target.parameters().forEach((name, values) -> query.put(name, Strings.emptyToNull(values.get(0))));
        } catch (IllegalArgumentException e) {
            return ApiResponse.error(400, "The URL is invalid: " + e.getMessage());
        }
        List<Route> matching =
                routes.stream().filter(route -> route.matches(path)).toList();
        for (Route route : matching) {
            if (route.method().equals(call.method().equals("HEAD") ? "GET" : call.method())) {
                JsonFields variables = route.variables(path);
                Caller inside = variables.has("vhost")
                        ? namespaces.enter(caller, Namespace.ofVhost(variables.text("vhost")))
                        : caller;
                return route.handler()
                        .apply(new ApiRequest(
                                inside,
                                variables,
                                new JsonFields(query),
                                body,
                                Strings.nullToEmpty(call.header("X-Reason")),
                                namespaces));
            }
        }
        if (matching.isEmpty()) {
            return ApiResponse.error(
                    404,
                    "This path is not part of the management API of Millrace; see docs/reference/management-api.md. The console is on http.port.");
        }
        String allowed = matching.stream().map(Route::method).distinct().collect(Collectors.joining(", "));
        call.set("Allow", allowed);
        return ApiResponse.error(405, "This path supports only " + allowed + ".");
    }
}
