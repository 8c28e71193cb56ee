package io.millrace.it.transaction;

import io.millrace.client.Consumer;
import io.millrace.client.IndeterminateException;
import io.millrace.client.MillraceClient;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueWorker;
import io.millrace.client.StartAt;
import io.millrace.client.TransactionAbortedException;
import io.millrace.client.Transactions;
import java.time.Duration;
import java.util.function.BooleanSupplier;

/** The examples of docs/develop/exactly-once.md. */
final class NativeExactlyOnceExample {
    private NativeExactlyOnceExample() {}

    static QueueWorker bill(MillraceClient client) {
        QueueWorker worker = client.work("orders").handleInTransaction("billing-1", (tx, order) -> {
            tx.send(ProducerRecord.of("invoices", order.key(), order.value()));
            tx.send(ProducerRecord.of("shipments", order.key(), order.value()));
        });
        return worker;
    }

    static void archive(MillraceClient client, Consumer consumer, BooleanSupplier running) {
        Transactions transactions = client.transactions("archive-1");
        consumer.join("archive", StartAt.start(), "invoices");
        while (running.getAsBoolean()) {
            try {
                transactions.run(consumer, Duration.ofMillis(100), (tx, invoices) -> {
                    invoices.forEach(one -> tx.send(ProducerRecord.of("archive", one.key(), one.value())));
                });
            } catch (TransactionAbortedException | IndeterminateException e) {
                System.err.println("Retrying: " + e.getMessage());
            }
        }
    }
}
