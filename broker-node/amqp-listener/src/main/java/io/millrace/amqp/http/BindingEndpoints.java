package io.millrace.amqp.http;

import com.google.common.hash.Hashing;
import com.google.common.net.PercentEscaper;
import io.millrace.broker.access.Caller;
import io.millrace.broker.manage.DefinitionFormat;
import io.millrace.broker.manage.JsonFields;
import io.millrace.broker.manage.JsonValues;
import io.millrace.broker.manage.Messaging;
import io.millrace.broker.name.Namespace;
import io.millrace.management.BindingDefinition;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Bindings, including the implicit ones of the default exchange. */
record BindingEndpoints(Messaging messaging) {
    private static final PercentEscaper ESCAPER = new PercentEscaper("-_.", false);
    private static final PercentEscaper KEY_ESCAPER = new PercentEscaper("-_.", true);
    private static final String BETWEEN = "bindings/:vhost/e/:source/:type/:destination";

    void addTo(ApiRoutes routes) {
        routes.list("bindings", request -> list(request, binding -> true));
        routes.get(
                "queues/:vhost/:name/bindings",
                request -> list(
                        request,
                        to(
                                true,
                                messaging
                                        .queue(request.caller(), request.name())
                                        .name())));
        routes.get("exchanges/:vhost/:name/bindings/source", request -> list(request, from(existingExchange(request))));
        routes.get(
                "exchanges/:vhost/:name/bindings/destination",
                request -> list(request, to(false, existingExchange(request))));
        routes.get(BETWEEN, request -> list(request, between(request)));
        routes.add("POST", BETWEEN, this::bind);
        routes.get(
                BETWEEN + "/:key",
                request -> withBinding(
                        request,
                        binding -> request.view().one(json(request.caller().namespace(), binding))));
        routes.add(
                "DELETE",
                BETWEEN + "/:key",
                request -> withBinding(request, binding -> {
                    messaging.unbind(request.caller(), binding);
                    return ApiResponse.NO_CONTENT;
                }));
    }

    private String existingExchange(ApiRequest request) {
        return messaging.exchange(request.caller(), request.exchange("name")).name();
    }

    private static Predicate<BindingDefinition> from(String source) {
        return binding -> binding.source().equals(source);
    }

    private static Predicate<BindingDefinition> to(boolean isQueue, String destination) {
        return binding ->
                binding.isToQueue() == isQueue && binding.destination().equals(destination);
    }

    private static Predicate<BindingDefinition> between(ApiRequest request) {
        return from(request.exchange("source"))
                .and(to(isToQueue(request), request.path().text("destination")));
    }

    private static boolean isToQueue(ApiRequest request) {
        return request.path().choice("type", "q", "e").equals("q");
    }

    private Stream<BindingDefinition> all(Caller caller) {
        return Stream.concat(
                messaging.queues(caller).stream()
                        .map(queue -> new BindingDefinition("", queue.name(), true, queue.name(), Map.of())),
                messaging.bindings(caller).stream());
    }

    private ApiResponse list(ApiRequest request, Predicate<BindingDefinition> wanted) {
        return request.view()
                .list(
                        request.collect(caller -> all(caller).filter(wanted).toList()),
                        each -> json(each.namespace(), each.item()));
    }

    private ApiResponse withBinding(ApiRequest request, Function<BindingDefinition, ApiResponse> action) {
        String key = request.path().text("key");
        List<BindingDefinition> candidates =
                all(request.caller()).filter(between(request)).toList();
        return candidates.stream()
                .filter(binding -> key(binding).equals(key))
                .findAny()
                .or(() -> candidates.stream()
                        .filter(binding -> binding.arguments().isEmpty()
                                && binding.routingKey().equals(key))
                        .findAny())
                .map(action)
                .orElseGet(() -> ApiResponse.error(404, "There is no binding with this properties_key."));
    }

    private ApiResponse bind(ApiRequest request) {
        JsonFields json = request.json();
        BindingDefinition binding = new BindingDefinition(
                request.exchange("source"),
                request.path().text("destination"),
                isToQueue(request),
                json.text("routing_key", ""),
                json.table("arguments"));
        messaging.bind(request.caller(), binding);
        return new ApiResponse(
                201,
                null,
                Map.of("Location", ESCAPER.escape(binding.destination()) + "/" + ESCAPER.escape(key(binding))));
    }

    private static Map<String, @Nullable Object> json(Namespace namespace, BindingDefinition binding) {
        Map<String, @Nullable Object> json = DefinitionFormat.of(namespace, binding);
        json.put("properties_key", key(binding));
        return json;
    }

    /** Identifies a binding among those with the same source and destination. */
    private static String key(BindingDefinition binding) {
        String routingKey = KEY_ESCAPER.escape(binding.routingKey());
        if (binding.arguments().isEmpty()) {
            return routingKey.isEmpty() ? "~" : routingKey;
        }
        return routingKey + "~"
                + Long.toHexString(Hashing.sha256()
                        .hashString(JsonValues.print(binding.arguments()), StandardCharsets.UTF_8)
                        .asLong());
    }
}
