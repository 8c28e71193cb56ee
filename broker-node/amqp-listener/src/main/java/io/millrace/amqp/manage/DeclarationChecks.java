package io.millrace.amqp.manage;

import io.millrace.amqp.queue.Declaration;
import io.millrace.amqp.route.ExchangeKind;
import io.millrace.amqp.wire.Names;
import io.millrace.broker.manage.DefinitionFile;
import io.millrace.broker.name.TopicName;
import io.millrace.error.Fault;
import io.millrace.management.ExchangeDefinition;
import io.millrace.management.QueueDefinition;
import io.millrace.protocol.Faults;

/** Checks the exchanges and queues of a definitions file before the broker starts. Pure. */
public final class DeclarationChecks implements DefinitionFile.Checks {
    @Override
    public void exchange(ExchangeDefinition exchange) {
        BlockingCalls.checkEncodable(exchange.arguments(), exchange.name(), exchange.type());
        var _ = BlockingCalls.translating("type", () -> ExchangeKind.of(exchange.type(), exchange.arguments()));
    }

    @Override
    public void queue(QueueDefinition queue) {
        BlockingCalls.checkEncodable(queue.arguments(), queue.name());
        Fault fault = TopicName.queueFault(Names.withoutLineBreaks(queue.name()));
        if (fault != null) {
            throw Faults.invalid("name", fault.message());
        }
        var _ = BlockingCalls.translating(
                "arguments", () -> Declaration.of(queue.durable(), false, queue.autoDelete(), queue.arguments()));
    }
}
