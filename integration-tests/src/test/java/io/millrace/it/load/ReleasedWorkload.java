package io.millrace.it.load;

import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueSettings;
import io.millrace.client.StartAt;
import io.millrace.it.check.HistoryChecker;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;

/**
 * A {@link Workload}, a group member and a queue worker, to be run with the client of an earlier release. It prints a
 * line whenever all of them have made progress. Arguments: the brokers, and a file whose creation ends it.
 */
public final class ReleasedWorkload {
    static final String NAME = "released";
    static final String PROGRESS = "progress";

    private ReleasedWorkload() {}

    public static void main(String[] args) throws InterruptedException {
        Semaphore read = new Semaphore(0);
        Semaphore worked = new Semaphore(0);
        try (MillraceClient client = Millrace.connect(args[0]);
                Workload load = new Workload(args[0], NAME, new Workload.Size(1, 1, 1, 8, 50, 200))) {
            client.queues()
                    .create(
                            NAME,
                            NAME,
                            true,
                            QueueSettings.DEFAULT.withKeyed(false).withLease(Duration.ofSeconds(3)));
            client.subscribe(NAME).group(NAME).from(StartAt.start()).handle(record -> read.release());
            client.work(NAME).concurrency(128).handle(message -> worked.release());
            load.start();
            for (int handled = 0; !Files.exists(Path.of(args[1])); ) {
                load.awaitProgress(Duration.ofMinutes(2));
                int added = (int) load.history().acknowledged() - handled;
                read.acquire(added);
                worked.acquire(added);
                handled += added;
                System.out.println(PROGRESS);
            }
            load.finish();
            List<String> violations = HistoryChecker.violations(load.history());
            if (!violations.isEmpty()
                    || load.history().acknowledged() != load.history().sends().size()) {
                throw new AssertionError(violations + "; " + load.history().summary());
            }
        }
    }
}
