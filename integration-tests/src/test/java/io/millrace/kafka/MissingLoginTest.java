package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Before a cluster requires logins, its operators must know which clients have none. */
@FullStage
final class MissingLoginTest {
    @TempDir
    Path directory;

    @Test
    void theAuditLogNamesClientsWithoutALogin() throws Exception {
        try (TestBroker broker = TestBroker.startWithKafka(directory, "security=brokers", "audit.file=audit.log");
                Admin admin = Admin.create(broker.kafkaConfig())) {
            assertThat(admin.listTopics().names().get(30, TimeUnit.SECONDS)).isEmpty();
            assertThat(Files.readString(directory.resolve("audit.log")))
                    .contains(
                            "\"address\":\"127.0.0.1\",\"action\":\"LOGIN\",\"resource\":\"\",\"outcome\":\"missing\"}");
        }
    }
}
