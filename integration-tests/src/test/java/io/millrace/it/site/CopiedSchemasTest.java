package io.millrace.it.site;

import static io.millrace.broker.fixture.NumberedSchemas.register;
import static io.millrace.broker.fixture.NumberedSchemas.value;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.NumberedSchemas;
import io.millrace.broker.metadata.image.SchemasTopic;
import io.millrace.client.NewTopic;
import io.millrace.client.ProducerRecord;
import io.millrace.client.Schemas;
import io.millrace.client.admin.Restore;
import io.millrace.it.backup.BackupSteps;
import io.millrace.it.faults.testbed.Records;
import io.millrace.testing.FullStage;
import io.millrace.testing.Nightly;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** IDs and versions survive compaction, restores and changes of the site. An ID that was lost is not assigned again. */
@FullStage
@Timeout(400)
final class CopiedSchemasTest {
    private static final String TOPIC = SchemasTopic.NAME;
    private static final String SHARDS = "storage.shards=1";

    @TempDir
    Path home;

    private static List<Schemas.Version> versions(Site site) {
        Schemas schemas = site.client().schemas();
        return schemas.list().stream()
                .map(Schemas.Subject::subject)
                .flatMap(subject ->
                        schemas.latest(subject).versions().stream().map(number -> schemas.version(subject, number)))
                .toList();
    }

    @Test
    void compactionAndRestoresKeepIdsAndVersions() throws IOException {
        try (LocalSite site = new LocalSite(
                home,
                "east",
                SHARDS,
                "backup.interval=1d",
                "object-store.url=" + Files.createDirectory(home.resolve("store")))) {
            site.admin()
                    .createTopic(NewTopic.of(TOPIC, 1)
                            .configuredBy(Map.of(
                                    "schemas.owner",
                                    "millrace",
                                    "cleanup.policy",
                                    "compact",
                                    "max.compaction.lag.millis",
                                    "0")));
            IntStream.rangeClosed(1, 3).forEach(number -> register(site.client(), "orders", number));
            site.client().schemas().deleteVersion("orders-value", 3, false);
            site.client().schemas().deleteVersion("orders-value", 3, true);
            List<Schemas.Version> expected = versions(site);
            assertThat(expected)
                    .map(one -> one.schema().text())
                    .containsExactly(NumberedSchemas.text(1), NumberedSchemas.text(2));
            Site.await()
                    .untilAsserted(() -> assertThat(Records.readAll(site.client(), TOPIC))
                            .map(record -> Records.text(record.key()))
                            .doesNotHaveDuplicates());
            assertThat(versions(site)).hasSize(2).isEqualTo(expected);
            BackupSteps.awaitBackups(site.client()).create();
            assertThat(register(site.client(), "lost", 4)).isEqualTo(4);

            BackupSteps.restore(site.admin().backups(), Restore.topic(TOPIC, "copy"));
            assertThat(site.admin().describeTopic("copy").config()).doesNotContainKey("schemas.owner");
            site.admin().deleteTopic("copy");

            site.replace();
            BackupSteps.restore(BackupSteps.awaitBackups(site.client()), Restore.cluster());
            // Unlike the client, this call does not retry while the records are loaded from the object store.
            assertThat(site.broker().broker.schemas().read(Caller.BROKER).subjects(false))
                    .containsExactly("orders-value");
            assertThat(versions(site)).isEqualTo(expected);
            assertThat(register(site.client(), "invoices", 1)).isOne();
            int next = register(site.client(), "orders", 5);
            assertThat(next).isGreaterThan(100_003);
            assertThat(register(site.client(), "orders", 6)).isEqualTo(next + 1);
        }
    }

    @Test
    void theTopicOfAnotherRegistryIsMirroredAndAdopted() {
        try (LocalSite east = new LocalSite(home, "east", SHARDS);
                LocalSite west = new LocalSite(home, "west", SHARDS)) {
            east.admin().createTopic(NewTopic.of(TOPIC, 1).configuredBy(Map.of("cleanup.policy", "compact")));
            east.write(List.of(foreignRecord(2, 17), foreignRecord(5, 40)));
            assertThat(west.runWith(
                                    "",
                                    "mirror",
                                    "create",
                                    "old",
                                    "--source",
                                    "east",
                                    "--topics",
                                    "orders",
                                    "--dry-run")
                            .err())
                    .contains("omit _schemas");

            west.mirrors().create(east.everything());
            west.awaitCopy(east, TOPIC);
            assertThatThrownBy(() -> west.client().schemas().adopt(false)).hasMessageContaining("mirror");
            east.admin().setReadOnly(TOPIC, true);
            west.promote(east, TOPIC);
            assertThatThrownBy(() -> register(west.client(), "orders", 1)).hasMessageContaining("schema adopt");
            assertThat(west.client().schemas().adopt(false).problems()).isEmpty();

            register(west.client(), "orders", 1);
            assertThat(versions(west))
                    .map(one -> one.version() + ":" + one.id())
                    .containsExactly("2:17", "5:40", "6:41");
        }
    }

    @Test
    @Nightly
    void aRestoreSkipsIdsAlthoughItsBackupHasOnlyAdoptedOnes() throws IOException {
        String store = "object-store.url=" + Files.createDirectory(home.resolve("store"));
        try (LocalSite site = new LocalSite(home, "east", SHARDS, "backup.interval=1d", store)) {
            site.admin().createTopic(NewTopic.of(TOPIC, 1).configuredBy(Map.of("cleanup.policy", "compact")));
            site.write(List.of(foreignRecord(1, 17)));
            assertThat(site.client().schemas().adopt(false).problems()).isEmpty();
            BackupSteps.awaitBackups(site.client()).create();
            assertThat(register(site.client(), "lost", 1)).isEqualTo(18);

            site.replace();
            BackupSteps.restore(BackupSteps.awaitBackups(site.client()), Restore.cluster());
            assertThat(register(site.client(), "orders", 2)).isGreaterThan(100_017);
        }
    }

    @Test
    @Nightly
    void aRestoreSkipsIdsAlthoughItsBackupIsOlderThanTheRegistry() throws IOException {
        String store = "object-store.url=" + Files.createDirectory(home.resolve("store"));
        try (LocalSite site = new LocalSite(home, "east", SHARDS, "backup.interval=1d", store)) {
            site.admin().createTopic(NewTopic.of("orders", 1));
            BackupSteps.awaitBackups(site.client()).create();
            assertThat(register(site.client(), "lost", 1)).isOne();
            site.replace();
            BackupSteps.restore(BackupSteps.awaitBackups(site.client()), Restore.cluster());
            int next = register(site.client(), "orders", 2);
            assertThat(next).isGreaterThan(100_000);
            assertThat(register(site.client(), "orders", 3)).isEqualTo(next + 1);
        }
    }

    private static ProducerRecord foreignRecord(int version, int id) {
        String common = "{\"subject\":\"orders-value\",\"version\":" + version;
        String key = common + ",\"keytype\":\"SCHEMA\",\"magic\":1}";
        String value = common + ",\"id\":" + id + ",\"deleted\":false,\"schema\":\""
                + NumberedSchemas.text(id).replace("\"", "\\\"") + "\"}";
        return ProducerRecord.of(TOPIC, key.getBytes(UTF_8), value.getBytes(UTF_8));
    }

    @Test
    @Nightly
    void theRegistryAndTheValidationFailOverAndBack() {
        try (LocalSite east = new LocalSite(home, "east", SHARDS);
                LocalSite west = new LocalSite(home, "west", SHARDS)) {
            register(east.client(), "orders", 1);
            east.admin().createTopic(NewTopic.of("orders", 1));
            east.write("orders", "written before the validation");
            east.admin().alterTopicConfig("orders", Map.of("schema.validation", "id"), List.of());
            west.mirrors().create(east.everything());
            west.awaitCopy(east, TOPIC);
            west.awaitCopy(east, "orders");
            assertThat(versions(west)).isEqualTo(versions(east));
            assertThatThrownBy(() -> register(west.client(), "orders", 2)).hasMessageContaining("mirror");

            west.failOver(east);
            int afterFailover = register(west.client(), "orders", 2);
            assertThat(afterFailover).isGreaterThan(100_001);
            west.write(List.of(ProducerRecord.of("orders", value(1, 6))));
            assertThatThrownBy(() -> west.write("orders", "plain text")).hasMessageContaining("schema ID");

            east.admin().setReadOnly(TOPIC, true);
            east.mirrors().create(west.everything().topics(TOPIC));
            east.awaitCopy(west, TOPIC);
            west.admin().setReadOnly(TOPIC, true);
            east.promote(west, TOPIC);
            assertThat(versions(east)).hasSize(2).isEqualTo(versions(west));
            assertThat(register(east.client(), "orders", 3)).isGreaterThan(afterFailover + 100_000);
        }
    }
}
