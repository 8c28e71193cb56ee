package io.millrace.client;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Propagates the trace context from producer to handler in record headers. It works with any tracing library and
 * depends on none. With OpenTelemetry:
 *
 * <pre>{@code
 * TextMapPropagator w3c = W3CTraceContextPropagator.getInstance();
 * TextMapGetter<Map<String, String>> getter = new TextMapGetter<>() {
 *     public Iterable<String> keys(Map<String, String> headers) { return headers.keySet(); }
 *     public String get(Map<String, String> headers, String name) { return headers.get(name); }
 * };
 * Interceptor traces = new TraceHeaders(
 *         w3c.fields(),
 *         headers -> w3c.inject(Context.current(), headers, Map::put),
 *         headers -> w3c.extract(Context.current(), headers, getter).makeCurrent());
 * }</pre>
 *
 * <p>Subscriptions activate the context themselves. In a poll loop, use {@link MillraceClient#intercepted}.
 */
public final class TraceHeaders implements Interceptor {
    private final Set<String> names;
    private final java.util.function.Consumer<Map<String, String>> inject;
    private final Function<Map<String, String>, AutoCloseable> activate;

    /**
     * Creates the interceptor.
     *
     * @param names the names of the trace context headers
     * @param inject writes the current trace context, if any, into the headers
     * @param activate makes the trace context in the headers current until the returned object is closed
     */
    public TraceHeaders(
            Collection<String> names,
            java.util.function.Consumer<Map<String, String>> inject,
            Function<Map<String, String>, AutoCloseable> activate) {
        this.names = Set.copyOf(names);
        this.inject = inject;
        this.activate = activate;
    }

    @Override
    public ProducerRecord onSend(ProducerRecord record) {
        Map<String, String> trace = new HashMap<>();
        inject.accept(trace);
        if (trace.isEmpty()) {
            return record;
        }
        List<Header> headers = new ArrayList<>(record.headers());
        headers.removeIf(each -> trace.containsKey(each.key()));
        trace.forEach((name, value) -> headers.add(Header.of(name, value)));
        return record.withHeaders(headers);
    }

    @Override
    public void onHandle(ConsumerRecord record, RecordHandler next) throws Exception {
        Map<String, String> trace = new HashMap<>();
        for (Header each : record.headers()) {
            byte[] value = each.value();
            if (value != null && names.contains(each.key())) {
                trace.put(each.key(), new String(value, StandardCharsets.UTF_8));
            }
        }
        AutoCloseable active = activate.apply(trace);
        try {
            next.handle(record);
        } finally {
            active.close();
        }
    }
}
