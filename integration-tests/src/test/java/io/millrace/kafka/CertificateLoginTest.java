package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.client.admin.Access;
import io.millrace.testing.FullStage;
import io.millrace.tls.Identity;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's own Java client logs in with a certificate, without SASL. */
@FullStage
final class CertificateLoginTest {
    @TempDir
    static Path directory;

    private static SecuredBroker secured;

    @BeforeAll
    static void start() throws Exception {
        secured = SecuredBroker.startWithKafka(directory);
        secured.user("ann", true);
        secured.certifiedUser("operations", true);
        secured.certifiedUser("billing", false);
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    private static Collection<String> topics(Map<String, Object> config) throws Exception {
        try (Admin admin = Admin.create(config)) {
            return admin.listTopics().names().get(30, TimeUnit.SECONDS);
        }
    }

    private static void create(String topic) throws Exception {
        try (Admin admin = Admin.create(secured.kafkaConfig(secured.certificates.user("operations", Instant.now())))) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get(30, TimeUnit.SECONDS);
        }
    }

    @Test
    void theCommonNameIsTheUser() throws Exception {
        create("invoices");
        Map<String, Object> config = secured.kafkaConfig(secured.certificates.user("billing", Instant.now()));
        assertThat(topics(config)).isEmpty();
        config.put("max.block.ms", "30000");
        try (KafkaProducer<String, String> producer =
                new KafkaProducer<>(config, new StringSerializer(), new StringSerializer())) {
            ProducerRecord<String, String> record = new ProducerRecord<>("invoices", "k", "v".repeat(500_000));
            assertThatThrownBy(() -> producer.send(record).get(30, TimeUnit.SECONDS))
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
            secured.access()
                    .addRules(List.of(
                            SecuredBroker.rule("billing", Access.Operation.WRITE, Access.Kind.TOPIC, "invoices")));
            assertThat(producer.send(record).get(30, TimeUnit.SECONDS).offset()).isZero();
        }
    }

    /** SASL has precedence, as a token has over gRPC. */
    @Test
    void aPasswordReplacesTheCertificate() throws Exception {
        create("seen-by-administrators");
        Map<String, Object> config = secured.kafkaConfig(secured.certificates.user("billing", Instant.now()));
        secured.kafkaConfig("SCRAM-SHA-512", "ann", SecuredBroker.PASSWORD).forEach(config::putIfAbsent);
        config.put("security.protocol", "SASL_SSL");
        assertThat(topics(config)).contains("seen-by-administrators");
    }

    private static Throwable refusal(Identity certificate) throws Exception {
        Map<String, Object> config = secured.kafkaConfig(certificate);
        config.put("request.timeout.ms", "2000");
        config.put("default.api.timeout.ms", "3000");
        try {
            return new AssertionError("accepted: " + topics(config));
        } catch (java.util.concurrent.ExecutionException e) {
            return Objects.requireNonNull(e.getCause());
        }
    }

    @Test
    void refusesBorrowedNamesAndExpiredCertificates() throws Exception {
        assertThat(refusal(secured.certificates.user("ann", Instant.now())))
                .as("ann has a password")
                .isInstanceOf(TimeoutException.class);
        assertThat(refusal(secured.certificates.user("unknown", Instant.now()))).isInstanceOf(TimeoutException.class);
        // The short timeouts of the other cases could pass before the TLS handshake has failed.
        Identity expired = secured.certificates.user("operations", Instant.now().minus(Duration.ofDays(2)));
        assertThatThrownBy(() -> topics(secured.kafkaConfig(expired)))
                .hasCauseInstanceOf(SslAuthenticationException.class);
    }

    /** The client waits in a fetch when its certificate is revoked. */
    @Test
    void revocationEndsConnections() throws Exception {
        secured.certifiedUser("sales", true);
        create("news");
        Identity old = secured.certificates.user("sales", Instant.now());
        Identity next = secured.certificates.user("sales", Instant.now().plusSeconds(2));
        Map<String, Object> config = secured.kafkaConfig(old);
        config.put("fetch.max.wait.ms", "25000");
        try (KafkaConsumer<String, String> consumer =
                new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(new TopicPartition("news", 0)));
            consumer.seekToBeginning(consumer.assignment());
            assertThat(consumer.poll(Duration.ofSeconds(2))).isEmpty();
            double before = closed(consumer);
            secured.access()
                    .revokeCertificates(
                            "sales", next.certificate().getNotBefore().toInstant());
            long revoked = System.nanoTime();
            while (closed(consumer) == before) {
                assertThat(System.nanoTime() - revoked).isLessThan(TimeUnit.SECONDS.toNanos(15)); // 1 s if idle
                assertThat(consumer.poll(Duration.ofMillis(100))).isEmpty();
            }
            System.out.println("certificate revocation: a Kafka connection ended after "
                    + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - revoked) + " ms");
        }
        assertThat(refusal(old)).isInstanceOf(TimeoutException.class);
        assertThat(topics(secured.kafkaConfig(next))).contains("news");
    }

    private static double closed(KafkaConsumer<?, ?> consumer) {
        return consumer.metrics().values().stream()
                .filter(each -> each.metricName().name().equals("connection-close-total")
                        && each.metricName().group().equals("consumer-metrics"))
                .mapToDouble(each -> (double) each.metricValue())
                .sum();
    }
}
