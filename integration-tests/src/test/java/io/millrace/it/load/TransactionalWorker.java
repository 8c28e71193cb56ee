package io.millrace.it.load;

import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueMessage;
import io.millrace.client.RetryAfterException;
import io.millrace.client.Transaction;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/**
 * A process that copies the queue {@code in} to the topics {@code left} and {@code right} until it is killed, and aborts
 * some transactions. Arguments: the brokers, the transactional ID, and whether requests are forwarded.
 */
public final class TransactionalWorker {
    private TransactionalWorker() {}

    public static void main(String[] args) throws InterruptedException {
        ClientConfig config = ClientConfig.builder()
                .bootstrap(args[0])
                .forward(Boolean.parseBoolean(args[2]))
                .build();
        while (true) {
            try (MillraceClient client = Millrace.connect(config)) {
                client.work("in")
                        .concurrency(2)
                        .handleInTransaction(args[1], 20, TransactionalWorker::copy)
                        .await(Duration.ofDays(1));
            } catch (MillraceException e) {
                System.out.println("restarting: " + e.getMessage());
            }
        }
    }

    private static void copy(Transaction tx, List<QueueMessage> messages) {
        messages.forEach(one -> tx.send(ProducerRecord.of("left", one.key(), one.value())));
        tx.flush();
        if (ThreadLocalRandom.current().nextInt(10) == 0) {
            throw RetryAfterException.notYet("a random abort", Duration.ZERO);
        }
        messages.forEach(one -> tx.send(ProducerRecord.of("right", one.value())));
    }
}
