package io.millrace.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.testing.FullStage;
import io.millrace.v1.AccessOperation;
import io.millrace.v1.AccessResourceKind;
import io.millrace.v1.AlterQueueRequest;
import io.millrace.v1.CreateQueueRequest;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.QueueServiceGrpc.QueueServiceBlockingStub;
import io.millrace.v1.QueueSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A setting that moves messages to a dead-letter topic needs READ on their source and WRITE on that topic. */
@FullStage
final class DeadLetterRightsTest {
    private static void alter(QueueServiceBlockingStub as, QueueSettings.Builder settings) {
        var _ = as.alterQueue(AlterQueueRequest.newBuilder()
                .setQueue("payments")
                .setSettings(settings)
                .build());
    }

    @Test
    void anOperatorWhoMayNotReadAQueueCannotMoveItsMessages(@TempDir Path directory) throws IOException {
        try (SecuredBroker broker = new SecuredBroker(directory, "audit.file=audit.log")) {
            QueueServiceBlockingStub queues = QueueServiceGrpc.newBlockingStub(broker.channel);
            QueueServiceBlockingStub admin = SecuredBroker.with(broker.adminToken(), queues);
            for (String name : List.of("payments", "copies")) {
                var _ = admin.createQueue(CreateQueueRequest.newBuilder()
                        .setQueue(name)
                        .setCreateTopic(true)
                        .build());
            }
            QueueServiceBlockingStub operator = SecuredBroker.with(broker.user("ops"), queues);
            broker.allow("ops", AccessOperation.ACCESS_ALTER, AccessResourceKind.ACCESS_QUEUE, "payments");
            broker.allow("ops", AccessOperation.ACCESS_CREATE, AccessResourceKind.ACCESS_QUEUE, "second");
            broker.allow("ops", AccessOperation.ACCESS_WRITE, AccessResourceKind.ACCESS_TOPIC, "copies");
            QueueSettings.Builder copying = QueueSettings.newBuilder().setDeadLetterTopic("copies");

            assertThatThrownBy(() -> alter(operator, copying)).hasMessageContaining("PERMISSION_DENIED");
            assertThatThrownBy(() -> operator.createQueue(CreateQueueRequest.newBuilder()
                            .setQueue("second")
                            .setTopic("payments")
                            .setSettings(copying)
                            .build()))
                    .hasMessageContaining("PERMISSION_DENIED");
            alter(admin, copying);
            for (QueueSettings.Builder more : List.of(
                    QueueSettings.newBuilder().setTtlMillis(1),
                    QueueSettings.newBuilder().setMaxMessages(1),
                    QueueSettings.newBuilder().setMaxFailures(1))) {
                assertThatThrownBy(() -> alter(operator, more)).hasMessageContaining("PERMISSION_DENIED");
            }
            alter(operator, QueueSettings.newBuilder().setPaused(true));

            broker.allow("ops", AccessOperation.ACCESS_READ, AccessResourceKind.ACCESS_QUEUE, "payments");
            alter(operator, QueueSettings.newBuilder().setTtlMillis(1));

            assertThat(Files.readAllLines(directory.resolve("audit.log")))
                    .filteredOn(line -> line.contains("\"ops\"")
                            && line.contains("ALTER")
                            && line.contains("deadLetterTopic=copies"))
                    .extracting(line -> line.contains("\"allowed\""))
                    .containsExactly(false, false, false, false, true, true);
        }
    }
}
