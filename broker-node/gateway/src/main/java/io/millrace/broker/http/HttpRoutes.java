package io.millrace.broker.http;

import com.google.common.base.Splitter;
import com.google.common.base.Strings;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Finds the handler of a request by its method and path. Thread safe once all routes are added. */
public final class HttpRoutes<H> {
    private final List<Route<H>> routes = new ArrayList<>();
    private final String unknownPath;

    /** A handler, with the decoded variables of the path and parameters of the query. */
    public record Match<H>(H handler, Map<String, @Nullable Object> variables, Map<String, @Nullable Object> query) {}

    /** A request has no handler. {@link ApiHandler} answers it with the status. */
    static final class NoRouteException extends RuntimeException {
        private static final long serialVersionUID = 1;

        final int status;

        NoRouteException(int status, String message) {
            super(message, null, false, false);
            this.status = status;
        }
    }

    private record Route<H>(String method, List<String> segments, H handler) {
        boolean matches(List<String> path) {
            return path.size() == segments.size()
                    && IntStream.range(0, path.size())
                            .allMatch(i -> segments.get(i).startsWith(":")
                                    || segments.get(i).equals(path.get(i)));
        }

        Map<String, @Nullable Object> variables(List<String> path) {
            Map<String, @Nullable Object> values = new HashMap<>();
            IntStream.range(0, path.size())
                    .filter(i -> segments.get(i).startsWith(":"))
                    .forEach(i -> values.put(segments.get(i).substring(1), path.get(i)));
            return values;
        }
    }

    /** @param unknownPath the message for status 404 */
    public HttpRoutes(String unknownPath) {
        this.unknownPath = unknownPath;
    }

    /** Adds a route. Segments of the path that start with a colon are variables. */
    public void add(String method, String path, H handler) {
        routes.add(new Route<>(method, Splitter.on('/').splitToList(path), handler));
    }

    public Match<H> find(HttpCall call) {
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
            throw new NoRouteException(400, "The URL is invalid: " + e.getMessage());
        }
        List<Route<H>> matching =
                routes.stream().filter(route -> route.matches(path)).toList();
        for (Route<H> route : matching) {
            if (route.method().equals(call.method().equals("HEAD") ? "GET" : call.method())) {
                return new Match<>(route.handler(), route.variables(path), query);
            }
        }
        if (matching.isEmpty()) {
            throw new NoRouteException(404, unknownPath);
        }
        String allowed = matching.stream().map(Route::method).distinct().collect(Collectors.joining(", "));
        call.set("Allow", allowed);
        throw new NoRouteException(405, "This path supports only " + allowed + ".");
    }
}
