package io.millrace.client;

import io.millrace.time.Time;
import java.util.List;

/** Creates clients: {@code try (MillraceClient client = Millrace.connect("localhost:7070")) { ... }} */
public final class Millrace {
    private Millrace() {}

    /**
     * Creates a client with the default configuration.
     *
     * @param bootstrap brokers for the initial connection, as {@code host:port,host:port}; any subset of the cluster is
     *     sufficient
     */
    public static MillraceClient connect(String bootstrap) {
        return connect(ClientConfig.of(bootstrap));
    }

    /**
     * Creates a client. It connects lazily, so an unreachable broker is reported by the first call.
     *
     * @param interceptors applied to every record that the client sends or handles
     */
    public static MillraceClient connect(ClientConfig config, Interceptor... interceptors) {
        return connect(config, Time.system(), interceptors);
    }

    /**
     * Creates a client with a custom time source for record timestamps, group heartbeats and handler retries. Intended
     * for tests; the test kit provides such a client.
     */
    public static MillraceClient connect(ClientConfig config, Time time, Interceptor... interceptors) {
        return new MillraceClient(config, time, List.of(interceptors));
    }
}
