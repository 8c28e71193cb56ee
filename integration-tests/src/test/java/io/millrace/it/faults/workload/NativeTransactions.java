package io.millrace.it.faults.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.FencedException;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueMessage;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.RetryAfterException;
import io.millrace.client.Transaction;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.faults.testbed.Waits;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Queue workers that ack and write in one transaction. They abort some, and are fenced in the middle of others. */
public final class NativeTransactions extends ExactlyOnceCopy {
    public NativeTransactions(Round round, long seed) {
        super("native-transactions", round, seed);
    }

    @Override
    void startCopying() {
        QueueSettings settings =
                QueueSettings.DEFAULT.withLease(Duration.ofSeconds(6)).withMaxFailures(0);
        Waits.retry(
                "a queue", () -> testbed.client().queues().createIfAbsent(input.name(), input.name(), true, settings));
        for (String id : List.of(round.name("worker-a"), round.name("worker-b"))) {
            MillraceClient client = connect();
            startReader(running -> {
                while (running.getAsBoolean()) {
                    work(client, id, running);
                }
            });
        }
    }

    private void work(MillraceClient client, String id, BooleanSupplier running) throws InterruptedException {
        try (QueueWorker worker = client.work(input.name())
                .concurrency(1)
                .transactionTimeout(Duration.ofSeconds(15))
                .handleInTransaction(id, 100, (transaction, messages) -> copy(id, transaction, messages))) {
            while (running.getAsBoolean()) {
                assertThat(worker.await(Duration.ofMillis(200)))
                        .as("the worker has ended")
                        .isFalse();
            }
        } catch (MillraceException e) {
            if (!(e instanceof FencedException) && !e.code().isRetryable()) {
                throw e;
            }
            testbed.journal().note(id + " restarts after " + e.code());
        }
    }

    private void copy(String id, Transaction transaction, List<QueueMessage> messages) {
        messages.forEach(message -> transaction.send(ProducerRecord.of(left, message.key(), message.value())));
        transaction.flush();
        Waits.pause(random.nextInt(200));
        if (random.nextInt(100) == 0) {
            // The successor of a crashed worker fences it in the same way.
            var _ = testbed.client().transactions(id + "-0");
        } else if (random.nextInt(10) == 0) {
            throw RetryAfterException.notYet("a random abort", Duration.ZERO);
        }
        messages.forEach(message -> transaction.send(ProducerRecord.of(right, message.key(), message.value())));
    }

    @Override
    void assertInputConsumed(int records) {
        assertThat(KeyedQueue.acked(testbed.client(), input.name()))
                .as("acked messages")
                .isEqualTo(records);
    }
}
