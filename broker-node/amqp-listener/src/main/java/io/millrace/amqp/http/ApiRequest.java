package io.millrace.amqp.http;

import io.millrace.broker.access.Caller;
import io.millrace.broker.manage.JsonFields;
import io.millrace.broker.manage.JsonValues;
import io.millrace.broker.metadata.topic.NamespaceAdmin;
import io.millrace.broker.name.Namespace;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An authenticated request.
 *
 * @param caller in the virtual host of the path, if it has one
 * @param path the variables of its route
 * @param reason the header {@code X-Reason}
 */
record ApiRequest(
        Caller caller, JsonFields path, JsonFields query, byte[] body, String reason, NamespaceAdmin namespaces) {
    JsonFields json() {
        return new JsonFields(body.length == 0 ? Map.of() : JsonValues.parseObject(body));
    }

    /** Returns the body of a declaration. Unlike an item of a definitions file, it is transient by default. */
    JsonFields declaration() {
        Map<String, @Nullable Object> fields = new HashMap<>(json().values());
        fields.putIfAbsent("durable", false);
        return new JsonFields(fields);
    }

    String name() {
        return path.text("name");
    }

    /** Returns the exchange that a variable names. A path cannot contain the empty name of the default exchange. */
    String exchange(String variable) {
        return path.text(variable).equals("amq.default") ? "" : path.text(variable);
    }

    boolean hasVhost() {
        return path.has("vhost");
    }

    /** Returns the caller in the path's virtual host, or else in each that it may use. */
    List<Caller> callers() {
        return hasVhost()
                ? List.of(caller)
                : namespaces.list(caller).stream()
                        .map(each -> caller.in(each.namespace()))
                        .toList();
    }

    /** Returns the items of all {@link #callers}. */
    <T> List<Scoped<T>> collect(Function<Caller, List<T>> items) {
        return callers().stream()
                .flatMap(inside -> items.apply(inside).stream().map(item -> new Scoped<>(inside.namespace(), item)))
                .toList();
    }

    record Scoped<T>(Namespace namespace, T item) {}

    ListQuery view() {
        return new ListQuery(query);
    }
}
