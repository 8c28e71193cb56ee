package io.millrace.amqp;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Before a cluster requires logins, its operators must know which clients have none. */
@FullStage
final class MissingLoginTest {
    @TempDir
    Path directory;

    @Test
    void theAuditLogNamesClientsWithoutALogin() throws Exception {
        try (TestBroker broker = TestBroker.startWithAmqp(directory, "security=brokers", "audit.file=audit.log")) {
            broker.amqpClients().newConnection().close();
            assertThat(Files.readString(directory.resolve("audit.log")))
                    .contains(
                            "\"address\":\"127.0.0.1\",\"action\":\"LOGIN\",\"resource\":\"\",\"outcome\":\"missing\"}");
        }
    }
}
