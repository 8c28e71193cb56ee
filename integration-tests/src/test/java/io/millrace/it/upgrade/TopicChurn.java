package io.millrace.it.upgrade;

import static io.millrace.it.upgrade.UpgradedCluster.EVENTUALLY;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.QueueSettings;
import io.millrace.client.TopicPartition;
import io.millrace.error.ErrorCode;
import java.util.concurrent.atomic.AtomicInteger;

/** Creates and deletes a topic with a queue until it is closed, so that a kill interrupts a change of several steps. */
final class TopicChurn implements AutoCloseable {
    private static final String NAME = "churn";

    private final MillraceClient client;
    private final AtomicInteger rounds = new AtomicInteger();
    private final Thread thread = new Thread(this::run, NAME);
    private volatile boolean isClosed;

    TopicChurn(String bootstrap) {
        client = UpgradedCluster.connect(bootstrap);
        thread.setDaemon(true);
        thread.start();
    }

    private void run() {
        while (!isClosed) {
            try {
                delete(client);
                create(client);
                rounds.incrementAndGet();
            } catch (MillraceException | IllegalStateException e) {
                System.out.println("A change was interrupted: " + e);
            }
        }
    }

    void awaitProgress() {
        int before = rounds.get();
        EVENTUALLY.until(() -> rounds.get() > before);
    }

    /** Checks that the name is usable, in whichever state the kill has left it. */
    static void assertCanContinue(MillraceClient client) {
        delete(client);
        create(client);
        StoredData.write(client, new TopicPartition(NAME, 0), 0, 1);
        assertThat(client.queues().describe(NAME).partitions()).hasSize(3);
    }

    private static void create(MillraceClient client) {
        client.admin().createTopic(NewTopic.of(NAME, 3));
        client.queues().create(NAME, NAME, true, QueueSettings.DEFAULT);
    }

    private static void delete(MillraceClient client) {
        try {
            client.admin().deleteTopic(NAME);
        } catch (MillraceException e) {
            if (e.code() != ErrorCode.UNKNOWN_TOPIC) {
                throw e;
            }
        }
    }

    @Override
    public void close() {
        isClosed = true;
        client.close();
        EVENTUALLY.until(() -> !thread.isAlive());
    }
}
