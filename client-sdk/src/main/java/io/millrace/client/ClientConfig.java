package io.millrace.client;

import io.millrace.client.transport.BrokerAddress;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Settings of a {@link MillraceClient}. Immutable. They are set with the builder, or by key from properties. Durations
 * in properties are in whole milliseconds. Keys of {@link ProducerConfig} have the prefix {@code producer.}, keys of
 * {@link ConsumerConfig} the prefix {@code consumer.}.
 *
 * @param bootstrap {@code bootstrap}: {@code host:port,host:port}: the brokers that the client asks first; any broker
 *     of the cluster will do
 * @param forward {@code forward}: the client connects to the bootstrap brokers only, and they forward requests to the
 *     leaders; for a client that cannot reach each broker at its advertised address
 * @param clientId {@code client.id}: names the application in the brokers' logs
 * @param requestTimeout {@code request.timeout.millis}: timeout of a whole call of {@link Admin} and similar classes,
 *     retries included
 * @param connectTimeout {@code connect.timeout.millis}: timeout of one attempt to connect
 * @param metadataMaxAge {@code metadata.max.age.millis}: the client refreshes its cached metadata of a topic after this
 *     time
 * @param reconnectBackoff {@code reconnect.backoff.millis}: pause before the first retry of a connection or call; it
 *     doubles with each retry, with jitter
 * @param reconnectBackoffMax {@code reconnect.backoff.max.millis}: maximum of this pause
 * @param token returns the newest token, which proves the client's user; an empty one: the client has no login. The key
 *     {@code token.file} names a file with it, which another program may replace while the client runs
 * @param tls {@code tls} and the keys of {@link TlsConfig}: how the connections are encrypted; null: they are not
 * @param namespace {@code namespace}: the namespace of all names that the client uses; empty: that of its user, else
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
        if (!namespace.matches("[a-zA-Z0-9._-]{0,63}")) {
            throw new IllegalArgumentException(
                    "namespace: a name has at most 63 of the characters a-z A-Z 0-9 . _ -, not '" + namespace + "'");
        }
        var unused = BrokerAddress.parseList(bootstrap);
        Settings.within("request.timeout.millis", requestTimeout, Duration.ofMillis(1), Duration.ofHours(1));
        Settings.within("connect.timeout.millis", connectTimeout, Duration.ofMillis(1), Duration.ofMinutes(10));
        Settings.within("metadata.max.age.millis", metadataMaxAge, Duration.ofMillis(1), Duration.ofDays(1));
        Settings.within("reconnect.backoff.millis", reconnectBackoff, Duration.ofMillis(1), Duration.ofMinutes(1));
        Settings.within(
                "reconnect.backoff.max.millis", reconnectBackoffMax, Duration.ofMillis(1), Duration.ofMinutes(10));
    }

    /** Creates settings without a token, TLS and a namespace. */
    public ClientConfig(
            String bootstrap,
            boolean forward,
            String clientId,
            Duration requestTimeout,
            Duration connectTimeout,
            Duration metadataMaxAge,
            Duration reconnectBackoff,
            Duration reconnectBackoffMax,
            ProducerConfig producer,
            ConsumerConfig consumer) {
        this(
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
                new TokenSource.Fixed(""),
                null,
                "");
    }

    public static Builder builder() {
        return new Builder();
    }

    /** Reads settings by key. Throws {@link IllegalArgumentException} for an unknown key or an invalid value. */
    public static ClientConfig fromProperties(Map<String, String> properties) {
        Settings settings = new Settings(properties);
        Builder builder = builder();
        builder.read(settings);
        settings.finish();
        return builder.build();
    }

    /** Returns a builder that is initialized with these settings. */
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

    /** Returns the address and the name of the client, without the token. */
    @Override
    public String toString() {
        return "ClientConfig[bootstrap=" + bootstrap + ", clientId=" + clientId + "]";
    }

    /** Returns the default settings for a cluster with these bootstrap brokers: {@code host:port,host:port}. */
    public static ClientConfig of(String bootstrap) {
        return builder().bootstrap(bootstrap).build();
    }

    /** Builds a {@link ClientConfig}. A setting that is not set keeps its default. Not thread safe. */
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

        /** Sets the token with which the client proves its user: {@code mlr_...}. */
        public Builder token(String value) {
            this.token = new TokenSource.Fixed(value.trim());
            return this;
        }

        /**
         * Sets a source of tokens that expire, such as those of an identity provider. The client asks it each second, so it
         * must return at once, and return a new token before the present one expires. Streams continue with the new token.
         */
        public Builder token(Supplier<String> source) {
            this.token = source;
            return this;
        }

        /** Sets a file with the token, which another program may replace while the client runs. */
        public Builder tokenFile(Path file) {
            TokenSource.OfFile source = new TokenSource.OfFile(file);
            try {
                var unused = source.get();
            } catch (UncheckedIOException e) {
                throw new IllegalArgumentException("token.file: " + e.getMessage(), e);
            }
            return token(source);
        }

        /** Makes all connections use TLS; null: none does. */
        public Builder tls(@Nullable TlsConfig value) {
            this.tls = value;
            return this;
        }

        /** Sets the namespace of all topics, groups and queues that the client names. An administrator creates it. */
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
