package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterClientQuotasOptions;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.quota.ClientQuotaFilterComponent;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's admin client sets and describes quotas. */
@FullStage
final class ClientQuotasTest {
    private static final String IN = "producer_byte_rate";
    private static final String OUT = "consumer_byte_rate";

    private static ClientQuotaEntity entity(String type, @Nullable String name) {
        return new ClientQuotaEntity(Collections.singletonMap(type, name));
    }

    private static List<ClientQuotaAlteration> change(ClientQuotaEntity entity, String key, @Nullable Double value) {
        return List.of(new ClientQuotaAlteration(entity, List.of(new ClientQuotaAlteration.Op(key, value))));
    }

    private static Map<ClientQuotaEntity, Map<String, Double>> describe(
            Admin admin, ClientQuotaFilterComponent... filter) throws Exception {
        return admin.describeClientQuotas(ClientQuotaFilter.contains(List.of(filter)))
                .entities()
                .get();
    }

    @Test
    void onlyTheByteRatesOfUsersAreSupported(@TempDir Path directory) throws Exception {
        ClientQuotaEntity ann = entity("user", "ann");
        ClientQuotaEntity anyone = entity("user", null);
        try (TestBroker broker = TestBroker.start(directory, TestBroker.withKafka());
                Admin admin = Admin.create(broker.kafkaConfig())) {
            for (var valid : List.of(
                    change(ann, IN, 1e3),
                    change(ann, OUT, 2e3),
                    change(anyone, IN, 3e3),
                    change(anyone, OUT, 4e3),
                    change(anyone, IN, null))) {
                admin.alterClientQuotas(valid).all().get();
            }
            admin.alterClientQuotas(change(ann, IN, 5.0), new AlterClientQuotasOptions().validateOnly(true))
                    .all()
                    .get();
            for (var invalid : List.of(
                    change(ann, IN, 0.0),
                    change(ann, IN, 1.5),
                    change(ann, IN, 1e19),
                    change(ann, IN, Double.NaN),
                    change(ann, "request_percentage", 5.0),
                    change(entity("client-id", "app"), IN, 5.0),
                    change(entity("user", "*"), IN, 5.0),
                    change(entity("user", ""), IN, 5.0))) {
                assertThatThrownBy(admin.alterClientQuotas(invalid).all()::get)
                        .hasCauseInstanceOf(InvalidRequestException.class);
            }

            assertThat(describe(admin)).isEqualTo(Map.of(ann, Map.of(IN, 1e3, OUT, 2e3), anyone, Map.of(OUT, 4e3)));
            assertThat(describe(admin, ClientQuotaFilterComponent.ofEntity("user", "ann")))
                    .containsOnlyKeys(ann);
            assertThat(describe(admin, ClientQuotaFilterComponent.ofDefaultEntity("user")))
                    .containsOnlyKeys(anyone);
            assertThat(describe(admin, ClientQuotaFilterComponent.ofEntityType("user")))
                    .containsOnlyKeys(ann, anyone);
            assertThat(describe(admin, ClientQuotaFilterComponent.ofEntityType("client-id")))
                    .isEmpty();
        }
    }
}
