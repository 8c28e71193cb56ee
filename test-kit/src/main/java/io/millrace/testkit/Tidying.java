package io.millrace.testkit;

import io.millrace.client.GroupSummary;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.TopicDescription;
import io.millrace.common.Threads;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Deletes what tests have created, in the background while other tests run. */
final class Tidying implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(Tidying.class);

    private final MillraceClient client;
    private final ExecutorService thread = Executors.newSingleThreadExecutor(Threads.named("millrace-test-tidying"));

    Tidying(String bootstrap) {
        client = Millrace.connect(bootstrap);
    }

    /**
     * Closes a client that simulates a hanging process. This takes some time, because its group members get no
     * response.
     */
    void closeLater(MillraceClient hung) {
        thread.execute(hung::close);
    }

    /** Deletes all topics and groups whose names end with the suffix. */
    void deleteAll(String suffix) {
        later(() -> deleteContent(client, suffix));
    }

    /** Deletes a namespace with its content, which also closes its AMQP connections. */
    void deleteNamespace(String name) {
        later(() -> {
            try (MillraceClient inside =
                    Millrace.connect(client.config().toBuilder().namespace(name).build())) {
                deleteContent(inside, "");
            }
            client.namespaces().delete(name);
        });
    }

    private static void deleteContent(MillraceClient owner, String suffix) {
        owner.admin().listTopics().stream()
                .map(TopicDescription::name)
                .filter(name -> name.endsWith(suffix))
                .forEach(name -> deleteTopic(owner, name));
        owner.groups().list().groups().stream()
                .map(GroupSummary::name)
                .filter(name -> name.endsWith(suffix))
                .forEach(name -> owner.groups().delete(name, true));
    }

    /** The broker deletes the topic of a temporary queue by itself. */
    private static void deleteTopic(MillraceClient owner, String name) {
        try {
            owner.admin().deleteTopic(name);
        } catch (MillraceException e) {
            if (owner.admin().listTopics().stream()
                    .anyMatch(topic -> topic.name().equals(name))) {
                throw e;
            }
        }
    }

    private void later(Runnable deletion) {
        thread.execute(() -> {
            try {
                deletion.run();
            } catch (MillraceException e) {
                if (!thread.isShutdown()) {
                    LOG.warn("Failed to delete the topics and groups of a finished test: {}", e.getMessage());
                }
            }
        });
    }

    /** Stops without deleting the rest, which is deleted with the broker's directory. */
    @Override
    public void close() {
        thread.shutdownNow();
        client.close();
    }
}
