package io.millrace.client;

import io.millrace.client.transport.BrokerAddress;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The immutable configuration of a {@link MillraceClient}, created with the builder or from properties. In properties,
 * durations are in milliseconds, and the keys of {@link ProducerConfig} and {@link ConsumerConfig} have the prefixes
 * {@code producer.} and {@code consumer.}.
 *
 * @param bootstrap {@code bootstrap}: brokers for the initial connection, as {@code host:port,host:port}; any subset of
 *     the cluster is sufficient
 * @param forward {@code forward}: connect only to the bootstrap brokers, which forward requests to the leaders; use
 *     this if the advertised addresses are unreachable
 * @param clientId {@code client.id}: identifies the application in broker logs
 * @param requestTimeout {@code request.timeout.millis}: timeout of a call to {@link Admin} and similar classes,
 *     including retries
 * @param connectTimeout {@code connect.timeout.millis}: timeout of a connection attempt
 * @param metadataMaxAge {@code metadata.max.age.millis}: maximum age of cached topic metadata
 * @param reconnectBackoff {@code reconnect.backoff.millis}: initial backoff before retrying a connection or call;
 *     doubles with each retry, with jitter
 * @param reconnectBackoffMax {@code reconnect.backoff.max.millis}: maximum backoff
 * @param token supplies the current authentication token, or an empty string for none. The key {@code token.file} reads
 *     it from a file, which may be replaced while the client runs
 * @param tls {@code tls} and the keys of {@link TlsConfig}; null for plaintext connections
 * @param namespace {@code namespace}: the namespace to use; if empty, the user's default namespace, or else
 *     {@code default}
 */
public record ClientConfig(
        String bootstrap,
        boolean forward,
        String clientId,
        Duration requestTimeout,
        Duration connectTimeout,
        Duration metadataMaxAge,
        Duration reconnectBackoff,
        Duration reconnectBackoffMax,
        ProducerConfig producer,
        ConsumerConfig consumer,
        Supplier<String> token,
        @Nullable TlsConfig tls,
        String namespace) {

    public ClientConfig {
        if (!namespace.matches("[a-zA-Z0-9._/:@-]{0,63}")) {
            throw new IllegalArgumentException(
                    "namespace must be at most 63 characters from a-z A-Z 0-9 . _ - / : @, not '" + namespace + "'");
        }
        var _ = BrokerAddress.parseList(bootstrap);
        Settings.within("request.timeout.millis", requestTimeout, Duration.ofMillis(1), Duration.ofHours(1));
        Settings.within("connect.timeout.millis", connectTimeout, Duration.ofMillis(1), Duration.ofMinutes(10));
        Settings.within("metadata.max.age.millis", metadataMaxAge, Duration.ofMillis(1), Duration.ofDays(1));
        Settings.within("reconnect.backoff.millis", reconnectBackoff, Duration.ofMillis(1), Duration.ofMinutes(1));
        Settings.within(
                "reconnect.backoff.max.millis", reconnectBackoffMax, Duration.ofMillis(1), Duration.ofMinutes(10));
    }

    public static Builder builder() {
        return new Builder();
    }

    /** Parses properties. Throws {@link IllegalArgumentException} for an unknown key or an invalid value. */
    public static ClientConfig fromProperties(Map<String, String> properties) {
        Settings settings = new Settings(properties);
        Builder builder = builder();
        builder.read(settings);
        settings.finish();
        return builder.build();
    }

    /** Returns a builder initialized with this configuration. */
    public Builder toBuilder() {
        Builder builder = new Builder();
        builder.bootstrap = bootstrap;
        builder.forward = forward;
        builder.clientId = clientId;
        builder.requestTimeout = requestTimeout;
        builder.connectTimeout = connectTimeout;
        builder.metadataMaxAge = metadataMaxAge;
        builder.reconnectBackoff = reconnectBackoff;
        builder.reconnectBackoffMax = reconnectBackoffMax;
        builder.producer = producer;
        builder.consumer = consumer;
        builder.token = token;
        builder.tls = tls;
        builder.namespace = namespace;
        return builder;
    }

    /** Returns the bootstrap brokers and the client id. The token is omitted. */
    @Override
    public String toString() {
        return "ClientConfig[bootstrap=" + bootstrap + ", clientId=" + clientId + "]";
    }

    /** Returns the default configuration for these bootstrap brokers: {@code host:port,host:port}. */
    public static ClientConfig of(String bootstrap) {
        return builder().bootstrap(bootstrap).build();
    }

    /** Builds a {@link ClientConfig}, starting from the defaults. Not thread safe. */
    public static final class Builder {
        private String bootstrap = "";
        private boolean forward;
        private String clientId = "millrace-java";
        private Duration requestTimeout = Duration.ofSeconds(30);
        private Duration connectTimeout = Duration.ofSeconds(5);
        private Duration metadataMaxAge = Duration.ofMinutes(1);
        private Duration reconnectBackoff = Duration.ofMillis(20);
        private Duration reconnectBackoffMax = Duration.ofSeconds(1);
        private ProducerConfig producer = ProducerConfig.defaults();
        private ConsumerConfig consumer = ConsumerConfig.defaults();
        private Supplier<String> token = new TokenSource.Fixed("");
        private @Nullable TlsConfig tls;
        private String namespace = "";

        private Builder() {}

        public Builder bootstrap(String value) {
            this.bootstrap = value;
            return this;
        }

        public Builder forward(boolean value) {
            this.forward = value;
            return this;
        }

        public Builder clientId(String value) {
            this.clientId = value;
            return this;
        }

        public Builder requestTimeout(Duration value) {
            this.requestTimeout = value;
            return this;
        }

        public Builder connectTimeout(Duration value) {
            this.connectTimeout = value;
            return this;
        }

        public Builder metadataMaxAge(Duration value) {
            this.metadataMaxAge = value;
            return this;
        }

        public Builder reconnectBackoff(Duration value) {
            this.reconnectBackoff = value;
            return this;
        }

        public Builder reconnectBackoffMax(Duration value) {
            this.reconnectBackoffMax = value;
            return this;
        }

        public Builder producer(ProducerConfig value) {
            this.producer = value;
            return this;
        }

        public Builder consumer(ConsumerConfig value) {
            this.consumer = value;
            return this;
        }

        /** Sets the authentication token ({@code mlr_...}). */
        public Builder token(String value) {
            this.token = new TokenSource.Fixed(value.trim());
            return this;
        }

        /**
         * Sets a supplier of expiring tokens, such as those of an identity provider. It is called every second, must
         * not block, and must return a new token before the current one expires. Open streams switch to the new token.
         */
        public Builder token(Supplier<String> source) {
            this.token = source;
            return this;
        }

        /** Reads the token from a file, which may be replaced while the client runs. */
        public Builder tokenFile(Path file) {
            TokenSource.OfFile source = new TokenSource.OfFile(file);
            try {
                var _ = source.get();
            } catch (UncheckedIOException e) {
                throw new IllegalArgumentException("token.file: " + e.getMessage(), e);
            }
            return token(source);
        }

        /** Enables TLS for all connections, or disables it if null. */
        public Builder tls(@Nullable TlsConfig value) {
            this.tls = value;
            return this;
        }

        /** Sets the namespace of the client's topics, groups and queues. An administrator must have created it. */
        public Builder namespace(String value) {
            this.namespace = value;
            return this;
        }

        void read(Settings settings) {
            settings.text("namespace", this::namespace);
            settings.text("bootstrap", this::bootstrap);
            settings.flag("forward", this::forward);
            settings.text("client.id", this::clientId);
            settings.text("token.file", file -> tokenFile(Path.of(file)));
            TlsConfig.read(settings, this::tls);
            settings.millis("request.timeout.millis", this::requestTimeout);
            settings.millis("connect.timeout.millis", this::connectTimeout);
            settings.millis("metadata.max.age.millis", this::metadataMaxAge);
            settings.millis("reconnect.backoff.millis", this::reconnectBackoff);
            settings.millis("reconnect.backoff.max.millis", this::reconnectBackoffMax);
            ProducerConfig.Builder producers = producer.toBuilder();
            producers.read(settings.under("producer."));
            producer = producers.build();
            ConsumerConfig.Builder consumers = consumer.toBuilder();
            consumers.read(settings.under("consumer."));
            consumer = consumers.build();
        }

        public ClientConfig build() {
            return new ClientConfig(
                    bootstrap,
                    forward,
                    clientId,
                    requestTimeout,
                    connectTimeout,
                    metadataMaxAge,
                    reconnectBackoff,
                    reconnectBackoffMax,
                    producer,
                    consumer,
                    token,
                    tls,
                    namespace);
        }
    }
}
