package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.config.ConfigLoader;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.tls.OwnCertificate;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's own Java client with and without TLS, on one port. */
@FullStage
final class TlsTest {
    @TempDir
    Path directory;

    private static long produce(TestBroker broker, Map<String, Object> more) throws Exception {
        Map<String, Object> config = new HashMap<>(broker.kafkaConfig());
        config.putAll(more);
        try (var producer = new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            return producer.send(new ProducerRecord<>("t", 0, "k", "v".repeat(100_000)))
                    .get(30, TimeUnit.SECONDS)
                    .offset();
        }
    }

    @Test
    void acceptsBothOnOnePort() throws Exception {
        OwnCertificate.createIfMissing(
                new ConfigLoader(1, 1L << 30)
                        .set("data-directory", directory.toString())
                        .load(),
                Instant.now());
        try (TestBroker broker = TestBroker.startWithKafka(directory)) {
            Map<String, Object> tls = Map.of(
                    "security.protocol", "SSL",
                    "ssl.truststore.type", "PEM",
                    "ssl.truststore.location", directory.resolve("tls/ca.pem").toString());
            assertThat(produce(broker, tls)).isZero();
            assertThat(produce(broker, Map.of())).isEqualTo(1);
        }
    }
}
