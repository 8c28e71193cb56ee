package io.millrace.broker.tiered;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.ProducerRecord;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The page of the backup format is enough to read what a broker writes. */
@Timeout(240)
@FullStage
class BackupFormatTest {
    @Test
    void anIndependentReaderFindsTheCommittedRecords(@TempDir Path directory) throws IOException {
        Path store = Files.createDirectory(directory.resolve("store"));
        try (TestBroker broker =
                        TestBroker.start(directory.resolve("data"), "object-store.url=" + store, "backup.interval=1d");
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.broker.grpcPort())) {
            client.admin().createTopic(NewTopic.of("orders", 1));
            client.admin().createTopic(NewTopic.of("others", 1));
            StoredBackups.publish(broker, "orders", "key", "trimmed");
            StoredBackups.publish(broker, "orders", "key", "kept");
            StoredBackups.publish(broker, "others", "key", "other");
            assertThatIllegalStateException()
                    .isThrownBy(() -> client.transactions("one").run(transaction -> {
                        transaction.send(ProducerRecord.of("orders", "aborted".getBytes(UTF_8)));
                        transaction.flush();
                        throw new IllegalStateException("aborts the transaction");
                    }));
            Path repository = store.resolve(client.admin().backups().create().repository());
            assertThat(IndependentReader.read(repository, "orders")).containsExactly("0=trimmed", "1=kept");

            client.transactions("one")
                    .run(transaction -> transaction.send(ProducerRecord.of("orders", "committed".getBytes(UTF_8))));
            client.admin().trimTopic("orders", Map.of(0, 1L));

            // The marker of the transaction may follow the commit's response.
            StoredBackups.await().untilAsserted(() -> {
                client.admin().backups().create();
                assertThat(IndependentReader.read(repository, "orders")).containsExactly("1=kept", "4=committed");
            });
            assertThat(IndependentReader.read(repository, "others")).containsExactly("0=other");
        }
    }
}
