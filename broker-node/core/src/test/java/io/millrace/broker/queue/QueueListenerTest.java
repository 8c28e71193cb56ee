package io.millrace.broker.queue;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.name.QualifiedName;
import io.millrace.replication.state.queue.QueueChange.Kind;
import java.nio.file.Path;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class QueueListenerTest {
    /** After an outage, messages expire before the front-end that moves them has started. */
    @Test
    void aListenerHearsOfMessagesThatDiedBeforeItListened(@TempDir Path directory) throws InterruptedException {
        try (QueueRig rig = new QueueRig(directory, 1, QueueEntry.Settings.DEFAULT)) {
            rig.append(0, null);
            QueueRig.Hands worker = rig.worker().credit(1);
            worker.settled(Kind.REJECT, worker.next(), 0);

            CompletableFuture<String> heard = new CompletableFuture<>();
            rig.dispatch.listen(new QueueListener() {
                @Override
                public void died(QualifiedName queue) {
                    heard.complete(queue.name());
                }

                @Override
                public void joined(UUID queue) {}
            });
            assertThat(heard).succeedsWithin(Duration.ofSeconds(20)).isEqualTo("q");
        }
    }
}
