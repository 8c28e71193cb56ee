package io.millrace.amqp.manage;

import io.millrace.amqp.publish.Envelope;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Message;
import io.millrace.amqp.server.Services;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.error.ErrorCode;
import io.millrace.fields.AmqpHeaders;
import io.millrace.protocol.Faults;
import io.millrace.record.LogRecord;
import io.millrace.record.RecordHeader;
import io.millrace.v1.MessageDeath;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * Publishes a dead letter to its source queue and no other, with its original exchange and routing key. It keeps its
 * {@code x-death}, so the count continues. Thread safe.
 */
record DeadLetterReturns(Services services, BlockingCalls calls) {
    CompletableFuture<?> restore(Caller caller, LogRecord record, MessageDeath death) {
        String resource = QueueEntry.resource(death.getQueue());
        AmqpQueue source = services.queues().find(caller.qualify(death.getQueue()));
        if (source == null) {
            throw Faults.failed(ErrorCode.UNKNOWN_QUEUE, resource, "The source queue was deleted.");
        }
        if (services.publisher().isBlocked()) {
            throw Faults.failed(ErrorCode.STORAGE_FULL, resource, "A disk is full. Try again when there is space.");
        }
        List<RecordHeader> marks = record.headers().stream()
                .filter(header -> header.key().equals(AmqpHeaders.REPUBLISHED))
                .toList();
        Message letter = Message.of(record, source.name());
        // A history that a publisher has sent does not prove a route.
        Message message = marks.isEmpty() && death.getRoutingKeysCount() > 0
                ? new Message(death.getExchange(), death.getRoutingKeys(0), letter.properties(), letter.body())
                : new Message("", source.name(), letter.properties(), letter.body());
        BlockingCalls.checkEncodable(Map.of(), message.exchange(), message.routingKey());
        try {
            return publish(
                    caller,
                    Envelope.direct(services.exchanges().of(caller.namespace()), source, message, marks),
                    message.body());
        } catch (AmqpException e) {
            throw Faults.failed(ErrorCode.INVALID_REQUEST, resource, "The properties of the message are malformed.", e);
        }
    }

    private CompletableFuture<?> publish(Caller caller, Envelope envelope, byte[] body) {
        Grant memory = calls.admit(caller, services.publisher().lane(), envelope.bytes() + body.length);
        return services.publisher().store(envelope, body).whenComplete((done, failure) -> memory.close());
    }
}
