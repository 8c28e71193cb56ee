package io.millrace.client.admin;

import static io.millrace.v1.ExchangeServiceGrpc.getDeclareAmqpQueueMethod;
import static io.millrace.v1.ExchangeServiceGrpc.getDeleteAmqpQueueMethod;
import static io.millrace.v1.ExchangeServiceGrpc.getGetMessagesMethod;
import static io.millrace.v1.ExchangeServiceGrpc.getListAmqpQueuesMethod;
import static io.millrace.v1.ExchangeServiceGrpc.getPurgeAmqpQueueMethod;

import io.millrace.client.MillraceException;
import io.millrace.client.Queues;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.Unary;
import io.millrace.management.MessageRequest;
import io.millrace.management.QueueDefinition;
import io.millrace.management.QueueStatus;
import io.millrace.management.wire.DefinitionWire;
import io.millrace.management.wire.MessageWire;
import io.millrace.v1.DeclareAmqpQueueRequest;
import io.millrace.v1.DeleteAmqpQueueRequest;
import io.millrace.v1.ListAmqpQueuesRequest;
import io.millrace.v1.PurgeAmqpQueueRequest;
import java.util.List;

/**
 * Manages queues as AMQP clients see them; {@link Queues} has the operations of native work queues. Thread safe. Each
 * call blocks for at most the client's request timeout and throws a {@link MillraceException} on failure.
 */
public final class AmqpQueues {
    private final UnaryCalls brokers;

    AmqpQueues(UnaryCalls brokers) {
        this.brokers = brokers;
    }

    /** Returns the queues that the client may describe, including native ones, sorted by name. */
    public List<QueueStatus> list() {
        return list(ListAmqpQueuesRequest.getDefaultInstance());
    }

    private List<QueueStatus> list(ListAmqpQueuesRequest request) {
        return brokers.call(Unary.of(getListAmqpQueuesMethod()), request).getQueuesList().stream()
                .map(DefinitionWire::decode)
                .toList();
    }

    public QueueStatus describe(String name) {
        return list(ListAmqpQueuesRequest.newBuilder().setName(name).build()).get(0);
    }

    /** Creates a queue. Returns false if an equivalent one exists, and fails if a different one has the name. */
    public boolean declare(QueueDefinition queue) {
        var request = DeclareAmqpQueueRequest.newBuilder()
                .setQueue(DefinitionWire.encode(new QueueStatus(queue, null)))
                .build();
        return brokers.call(Unary.of(getDeclareAmqpQueueMethod()), request).getCreated();
    }

    /**
     * Deletes a queue with its messages and bindings, and returns the number of messages that were ready.
     *
     * @param ifUnused fail if it has consumers
     * @param ifEmpty fail if it has ready messages
     */
    public long delete(String name, boolean ifUnused, boolean ifEmpty) {
        var request = DeleteAmqpQueueRequest.newBuilder()
                .setName(name)
                .setIfUnused(ifUnused)
                .setIfEmpty(ifEmpty)
                .build();
        return brokers.call(Unary.of(getDeleteAmqpQueueMethod()), request).getMessages();
    }

    /** Drops the ready messages, and returns their number. Unacked messages remain. */
    public long purge(String name) {
        var request = PurgeAmqpQueueRequest.newBuilder().setName(name).build();
        return brokers.call(Unary.of(getPurgeAmqpQueueMethod()), request).getMessages();
    }

    /**
     * Takes messages from the head of a queue, without waiting for new ones. The broker settles them before it
     * responds, so use a worker for messages that must be processed.
     */
    public List<MessageRequest.Result> get(MessageRequest request) {
        return brokers.call(Unary.of(getGetMessagesMethod()), MessageWire.encode(request)).getMessagesList().stream()
                .map(MessageWire::decode)
                .toList();
    }
}
