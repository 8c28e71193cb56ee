package io.millrace.spring;

import io.millrace.client.ClientConfig;
import java.util.HashMap;
import java.util.Map;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * Configuration properties with the prefix {@code millrace}.
 *
 * @param bootstrap brokers for the initial connection, as {@code host:port,host:port}. Default: {@code localhost:7070}
 * @param clientId identifies the application in broker logs. Default: {@code spring.application.name}
 * @param settings other {@link ClientConfig} properties, such as {@code request.timeout.millis} or
 *     {@code producer.compression}
 */
@ConfigurationProperties("millrace")
public record MillraceProperties(String bootstrap, String clientId, Map<String, String> settings) {
    @SuppressWarnings("NullAway") // The binder passes null for properties that are not set.
    public MillraceProperties {
        bootstrap = bootstrap == null ? "localhost:7070" : bootstrap;
        clientId = clientId == null ? "" : clientId;
        settings = settings == null ? Map.of() : Map.copyOf(settings);
    }

    /** @param application client id if no other is set; may be empty */
    ClientConfig clientConfig(String application) {
        Map<String, String> all = new HashMap<>(settings);
        all.putIfAbsent("bootstrap", bootstrap);
        String name = clientId.isEmpty() ? application : clientId;
        if (!name.isEmpty()) {
            all.putIfAbsent("client.id", name);
        }
        return ClientConfig.fromProperties(all);
    }
}
