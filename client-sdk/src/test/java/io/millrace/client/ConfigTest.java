package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.record.Compression;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ConfigTest {

    @Test
    void readsKeysOfClientProducerAndConsumer() {
        ClientConfig config = ClientConfig.fromProperties(Map.of(
                "bootstrap", "a:1, [::1]:2",
                "client.id", "me",
                "request.timeout.millis", "1234",
                "producer.compression", "zstd",
                "producer.batch.bytes", "2048",
                "consumer.out.of.range", "start",
                "consumer.max.poll.records", "7"));
        assertThat(config.clientId()).isEqualTo("me");
        assertThat(config.requestTimeout()).isEqualTo(Duration.ofMillis(1234));
        assertThat(config.producer().compression()).isEqualTo(Compression.ZSTD);
        assertThat(config.producer().batchBytes()).isEqualTo(2048);
        assertThat(config.consumer().outOfRange()).isEqualTo(ConsumerConfig.OutOfRange.START);
        assertThat(config.consumer().maxPollRecords()).isEqualTo(7);
    }

    @Test
    void takesDurationsAndSizesWithTheirUnits() {
        ClientConfig config = ClientConfig.fromProperties(Map.of(
                "bootstrap", "a:1",
                "request.timeout.millis", "1m30s",
                "producer.batch.bytes", "64KiB",
                "consumer.prefetch.bytes", "10MB"));
        assertThat(config.requestTimeout()).isEqualTo(Duration.ofSeconds(90));
        assertThat(config.producer().batchBytes()).isEqualTo(65_536);
        assertThat(config.consumer().prefetchBytes()).isEqualTo(10_000_000);
        assertThatThrownBy(() -> ProducerConfig.fromProperties(Map.of("batch.bytes", "1M")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("batch.bytes: '1M' is ambiguous");
    }

    @Test
    void beginsABuilderWithItsValues() {
        ClientConfig config = ClientConfig.of("a:1").toBuilder().clientId("x").build();
        assertThat(config.toBuilder().build()).isEqualTo(config);
        assertThat(ProducerConfig.defaults().toBuilder().build()).isEqualTo(ProducerConfig.defaults());
        assertThat(ConsumerConfig.defaults().toBuilder().build()).isEqualTo(ConsumerConfig.defaults());
    }

    @Test
    void usesTlsWhereAKeyIsSet() {
        assertThat(ClientConfig.of("a:1").tls()).isNull();
        assertThat(ClientConfig.fromProperties(Map.of("bootstrap", "a:1", "tls", "true"))
                        .tls())
                .isEqualTo(TlsConfig.standard());
        assertThat(ClientConfig.fromProperties(
                                Map.of("bootstrap", "a:1", "tls.authorities", "ca.pem", "tls.server-name", "millrace"))
                        .tls())
                .isEqualTo(TlsConfig.of(Path.of("ca.pem")).withServerName("millrace"));
        assertThatThrownBy(() -> ClientConfig.fromProperties(Map.of("bootstrap", "a:1", "tls.key", "a.key")))
                .hasMessageContaining("tls.certificate");
    }

    @Test
    void refusesUnknownKeysByName() {
        assertThatThrownBy(() -> ClientConfig.fromProperties(Map.of("bootstrap", "a:1", "producer.bach.bytes", "1")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("producer.bach.bytes")
                .hasMessageContaining("producer.batch.bytes");
    }

    @Test
    void refusesValuesOutOfRangeByNameAndRange() {
        assertThatThrownBy(() -> ProducerConfig.fromProperties(Map.of("batch.bytes", "3")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("batch.bytes")
                .hasMessageContaining("1024")
                .hasMessageContaining("3");
        assertThatThrownBy(() -> ConsumerConfig.fromProperties(Map.of("max.poll.records", "many")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("max.poll.records");
        assertThatThrownBy(() -> ConsumerConfig.fromProperties(Map.of("isolation", "serial")))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("READ_COMMITTED");
    }

    /** Each setting with a range, with its lowest and its highest value. */
    @ParameterizedTest
    @CsvSource({
        "request.timeout.millis, 1, 3600000",
        "connect.timeout.millis, 1, 600000",
        "metadata.max.age.millis, 1, 86400000",
        "reconnect.backoff.millis, 1, 60000",
        "reconnect.backoff.max.millis, 1, 600000",
        "producer.buffer.bytes, 1048576, 68719476736",
        "producer.batch.bytes, 1024, 67108864",
        "producer.max.batch.bytes, 1024, 67108864",
        "producer.max.block.millis, 0, 86400000",
        "producer.delivery.timeout.millis, 1, 86400000",
        "producer.request.timeout.millis, 1, 3600000",
        "producer.retry.backoff.millis, 1, 60000",
        "producer.retry.backoff.max.millis, 1, 600000",
        "producer.max.requests.in.flight, 1, 64",
        "producer.max.batches.in.flight, 1, 5",
        "consumer.prefetch.bytes, 65536, 17179869184",
        "consumer.fetch.bytes, 1024, 67108864",
        "consumer.partition.fetch.bytes, 1024, 67108864",
        "consumer.min.bytes, 1, 67108864",
        "consumer.max.wait.millis, 0, 60000",
        "consumer.request.timeout.millis, 1, 3600000",
        "consumer.max.poll.records, 1, 1048576",
        "consumer.trouble.timeout.millis, 0, 86400000",
    })
    void readsKeepsAndLimitsEachNumber(String key, long low, long high) throws Exception {
        for (long value : new long[] {low, high}) {
            ClientConfig config = read(key, Long.toString(value));
            Object kept = component(key, config.toBuilder().build());
            assertThat(kept instanceof Duration time ? time.toMillis() : ((Number) kept).longValue())
                    .isEqualTo(value);
        }
        String name = key.replaceFirst("^(producer|consumer)\\.", "");
        for (long value : new long[] {low - 1, high + 1}) {
            assertThatThrownBy(() -> read(key, Long.toString(value)))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining(
                            value < 0 ? name + ": '-1'" : name + " must be between " + low + " and " + high);
        }
    }

    @ParameterizedTest
    @CsvSource({
        "forward, true",
        "client.id, me",
        "producer.compression, LZ4",
        "consumer.out.of.range, END",
        "consumer.isolation, READ_UNCOMMITTED",
    })
    void readsAndKeepsEachWord(String key, String value) throws Exception {
        assertThat(component(key, read(key, value).toBuilder().build())).hasToString(value);
    }

    private static ClientConfig read(String key, String value) {
        return ClientConfig.fromProperties(Map.of("bootstrap", "a:1", key, value));
    }

    /** Returns the value of the component that is named after the key. */
    @SuppressWarnings("ReferenceEquality") // The root object has no prefix in the key.
    private static Object component(String key, ClientConfig config) throws ReflectiveOperationException {
        String[] words = key.split("\\.");
        Object owner = words[0].equals("producer")
                ? config.producer().toBuilder().build()
                : words[0].equals("consumer") ? config.consumer().toBuilder().build() : config;
        StringBuilder name = new StringBuilder();
        for (int i = owner == config ? 0 : 1; i < words.length; i++) {
            if (!words[i].equals("millis")) {
                name.append(
                        name.isEmpty() ? words[i] : Character.toUpperCase(words[i].charAt(0)) + words[i].substring(1));
            }
        }
        return owner.getClass().getMethod(name.toString()).invoke(owner);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " ", "host", "host:", ":1", "host:port", "host:0", "host:65536", "::1:9000"})
    void refusesBootstrapsThatAreNoAddresses(String bootstrap) {
        assertThatThrownBy(() -> ClientConfig.of(bootstrap)).isInstanceOf(IllegalArgumentException.class);
    }
}
