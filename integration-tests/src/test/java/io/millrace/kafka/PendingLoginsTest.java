package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.testing.FullStage;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Connections without a login do not keep out clients that have one. */
@FullStage
final class PendingLoginsTest {
    @TempDir
    Path directory;

    @Test
    void closesTheOldestConnectionsWithoutALogin() throws Exception {
        try (SecuredBroker secured = SecuredBroker.startWithKafka(directory, "limits.connections-without-login=2")) {
            secured.user("ann", true);
            InetAddress loopback = InetAddress.getLoopbackAddress();
            try (Admin ann = Admin.create(secured.kafkaConfig("PLAIN", "ann", SecuredBroker.PASSWORD))) {
                assertThat(ann.listTopics().names().get(30, TimeUnit.SECONDS)).isEmpty();
                try (Socket oldest = new Socket(loopback, secured.broker.kafkaPort());
                        Socket second = new Socket(loopback, secured.broker.kafkaPort());
                        Socket third = new Socket(loopback, secured.broker.kafkaPort())) {
                    oldest.setSoTimeout(5_000); // earlier than the ten seconds after which it would be closed anyway
                    assertThat(oldest.getInputStream().read()).isEqualTo(-1);
                    assertThat(second.isConnected() && third.isConnected()).isTrue();
                    assertThat(ann.listTopics().names().get(30, TimeUnit.SECONDS))
                            .isEmpty();
                }
            }
        }
    }
}
