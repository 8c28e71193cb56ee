package io.millrace.amqp.publish;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Message;
import io.millrace.amqp.route.RoutedMessage;
import io.millrace.amqp.state.Deaths;
import io.millrace.amqp.state.Deaths.Death;
import io.millrace.amqp.state.Deaths.Reason;
import io.millrace.amqp.state.RoutingKeys;
import io.millrace.amqp.topology.AmqpExchanges;
import io.millrace.amqp.topology.AmqpExchanges.Target;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.Properties;
import io.millrace.fields.AmqpHeaders;
import io.millrace.record.RecordHeader;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A message that a queue has given up or refused. */
record DeadMessage(AmqpQueue queue, Message message, List<RecordHeader> recordHeaders, Reason reason, Instant time) {
    private static final Logger LOG = LoggerFactory.getLogger(DeadMessage.class);

    /** Routes the message through the queue's dead-letter exchange; null: there is none, or the properties are malformed. */
    @Nullable
    Envelope route(AmqpExchanges exchanges) {
        String exchange = queue.policy().deadLetterExchange();
        return exchange == null
                ? null
                : route(exchanges, exchange, queue.policy().deadLetterKey());
    }

    /**
     * Returns null if the properties are malformed.
     *
     * @param key null: the message keeps its own routing keys
     */
    @Nullable
    Envelope route(AmqpExchanges exchanges, String exchange, @Nullable String key) {
        try {
            Properties before = Properties.read(message.properties());
            List<String> own = RoutingKeys.of(message.routingKey(), before.headers());

            Death death =
                    new Death(queue.entry().sourceName(), reason, time, message.exchange(), own, before.expiration());
            byte[] properties = Properties.edited(
                    message.properties(),
                    Deaths.after(isRepublished() ? Map.of() : before.headers(), death),
                    key == null ? Set.of() : Set.of(RoutingKeys.CC),
                    false);
            List<String> keys = key == null ? own : List.of(key);
            Properties read = Properties.read(properties);
            return Envelope.of(
                    exchanges,
                    new Envelope.Head(exchange, keys.get(0), properties, read, List.of()),
                    targets(exchanges, exchange, new RoutedMessage(keys, read.headers(), properties)),
                    Set.of());
        } catch (AmqpException e) {
            LOG.debug("A dead-lettered message of queue {} has malformed properties", queue.name(), e);
            return null;
        }
    }

    /** A history that a publisher has sent is not continued: it could make a first death look like a cycle. */
    private boolean isRepublished() {
        return recordHeaders.stream().anyMatch(header -> header.key().equals(AmqpHeaders.REPUBLISHED));
    }

    private List<Target> targets(AmqpExchanges exchanges, String exchange, RoutedMessage letter) {
        try {
            return exchanges.route(exchange, letter).stream()
                    // Only a binding shows that a user may write to the topic of a share group.
                    .filter(target -> !exchange.isEmpty()
                            || target.queue().entry().group().isEmpty())
                    .filter(target -> reason == Reason.REJECTED
                            || !Deaths.isCycle(letter.headers(), target.queue().name()))
                    .toList();
        } catch (AmqpException e) {
            LOG.debug("Cannot route a dead-lettered message of queue {}", queue.name(), e);
            return List.of();
        }
    }
}
