package io.millrace.it.quota;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.metadata.quota.QuotaKey;
import io.millrace.broker.metadata.quota.QuotaKind;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.quota.QuotaAdmin;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.admin.Quotas;
import io.millrace.testing.FullStage;
import io.millrace.v1.AlterQuotasRequest;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.QuotaEntity;
import io.millrace.v1.QuotaLimit;
import io.millrace.v1.QuotaServiceGrpc;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Quotas at the gRPC port of one secured broker. */
@FullStage
final class QuotaServiceTest {
    @TempDir
    static Path directory;

    private static SecuredBroker secured;

    @BeforeAll
    static void start() throws IOException {
        secured = new SecuredBroker(directory);
        secured.admin().namespaces().create("other");
        secured.admin().admin().quotas().set(Quotas.Entity.NAMESPACE, "*", Map.of(Quotas.Kind.STORED_BYTES, 0L));
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    @Test
    void aClientCannotMarkItsCallAsCharged() {
        secured.admin().admin().createTopic(NewTopic.of("orders", 1));
        Metadata mark = new Metadata();
        mark.put(Forwarding.CHARGED, "true");
        var stub = SecuredBroker.with(secured.adminToken(), ProduceServiceGrpc.newBlockingStub(secured.channel))
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(mark));
        assertThatThrownBy(() -> stub.publish(PublishRequest.newBuilder()
                        .setTopic("orders")
                        .addRecords(PublishRecord.getDefaultInstance())
                        .build()))
                .hasMessageContainingAll("RESOURCE_EXHAUSTED", "stored-bytes quota is 0");
        await().atMost(Duration.ofSeconds(60))
                .untilAsserted(
                        () -> assertThat(secured.send(
                                                "/metrics", null, "Authorization", "Bearer " + secured.adminToken())
                                        .body())
                                .contains(
                                        "millrace_quota_refused_total{entity=\"namespace\",name=\"default\",quota=\"stored-bytes\"} 1.0"));
    }

    @Test
    void aTenantSeesOnlyItsOwnQuotas() throws IOException {
        Quotas quotas = secured.admin().admin().quotas();
        List.of("ann", "bob").forEach(user -> quotas.set(Quotas.Entity.USER, user, Map.of(Quotas.Kind.BYTES_IN, 5L)));
        quotas.set(Quotas.Entity.NAMESPACE, "other", Map.of(Quotas.Kind.PARTITIONS, 5L));
        assertThat(quotas.list()).map(Quotas.Status::name).containsExactly("*", "default", "other", "ann", "bob");
        try (MillraceClient ann = secured.connect("default", secured.user("ann"))) {
            assertThat(ann.admin().quotas().list())
                    .map(one -> one.name() + " " + one.inherited())
                    .containsExactly("default true", "ann false");
        }
    }

    @Test
    void metricsHaveTheFullestQuotasAmongManyUnusedOnes(@TempDir Path own) {
        try (TestBroker broker = TestBroker.start(own)) {
            Map<QuotaKey, OptionalLong> limits = new HashMap<>();
            Stream.concat(Stream.of("*"), IntStream.range(0, 1_000).mapToObj(i -> "user-" + i))
                    .map(io.millrace.broker.metadata.quota.QuotaEntity::ofUser)
                    .forEach(user -> limits.put(user.key(QuotaKind.BYTES_IN), OptionalLong.of(1)));
            QuotaKey full = io.millrace.broker.metadata.quota.QuotaEntity.of(Namespace.DEFAULT)
                    .key(QuotaKind.PARTITIONS);
            limits.put(full, OptionalLong.of(2));
            broker.broker.core().metadata().changeQuotas(limits);
            broker.createTopic("orders", 2);

            List<QuotaAdmin.Status> busiest = broker.broker.core().quotas().busiest(200);
            assertThat(busiest).hasSize(200).noneMatch(QuotaAdmin.Status::isInherited);
            assertThat(busiest.get(0).key()).isEqualTo(full);
        }
    }

    @Test
    void malformedChangesAreRefused() {
        var stub = SecuredBroker.with(secured.adminToken(), QuotaServiceGrpc.newBlockingStub(secured.channel));
        var valid = AlterQuotasRequest.newBuilder()
                .setEntity(
                        QuotaEntity.newBuilder().setType(QuotaEntity.Type.USER).setName("eve"))
                .addUnset(QuotaLimit.Kind.BYTES_IN)
                .build();
        for (var request : List.of(
                valid.toBuilder().clearEntity(),
                valid.toBuilder().addUnset(QuotaLimit.Kind.KIND_UNSPECIFIED),
                valid.toBuilder().addUnset(QuotaLimit.Kind.BYTES_IN),
                valid.toBuilder().addUnsetValue(99))) {
            assertThatThrownBy(() -> stub.alterQuotas(request.build())).hasMessageContaining("INVALID_ARGUMENT");
        }
    }
}
