package io.millrace.amqp.publish;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Message;
import io.millrace.amqp.reply.ReplyAddress;
import io.millrace.amqp.route.Delay;
import io.millrace.amqp.route.RoutedMessage;
import io.millrace.amqp.state.Deaths;
import io.millrace.amqp.state.RoutingKeys;
import io.millrace.amqp.topology.AmqpExchanges;
import io.millrace.amqp.topology.AmqpExchanges.Target;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.Properties;
import io.millrace.fields.AmqpHeaders;
import io.millrace.fields.ContentProperties;
import io.millrace.fields.Property;
import io.millrace.record.RecordHeader;
import io.millrace.record.ReservedHeaders;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A checked and routed message without its body. It does not retain the parsed headers, which can be large. Immutable.
 *
 * @param exchanges those of the message's virtual host
 * @param replies the channels that get it as a direct reply
 */
public record Envelope(AmqpExchanges exchanges, Head head, List<Target> targets, Set<ReplyAddress> replies) {
    // Estimates of the objects of a message, of each destination, and of each record header:
    private static final int MESSAGE_BYTES = 768;
    private static final int DESTINATION_BYTES = 512;
    private static final int HEADER_BYTES = 96;

    /**
     * What is the same for all destinations.
     *
     * @param properties as consumers get them
     * @param shared the record headers that do not depend on the queue
     */
    record Head(String exchange, String routingKey, byte[] properties, Properties read, List<RecordHeader> shared) {}

    /**
     * Checks and routes the message of a client.
     *
     * @param checkQueues gets the queues that the message names through the default exchange, and throws to refuse it
     * @throws AmqpException if the message is invalid
     */
    public static Envelope published(
            AmqpExchanges exchanges,
            String exchange,
            String routingKey,
            byte[] properties,
            String user,
            Consumer<List<String>> checkQueues) {
        Properties read = Properties.readPublished(properties);
        check(read, user);
        List<String> keys = new ArrayList<>(1);
        Set<ReplyAddress> replies = new LinkedHashSet<>();
        for (String key : RoutingKeys.of(routingKey, read.headers())) {
            ReplyAddress reply = exchange.isEmpty() ? ReplyAddress.parse(exchanges.namespace(), key) : null;
            if (reply == null) {
                keys.add(key);
            } else {
                replies.add(reply);
            }
        }
        if (exchange.isEmpty()) {
            checkQueues.accept(keys);
        }
        List<Target> targets = exchanges.route(exchange, new RoutedMessage(keys, read.headers(), properties));
        if (exchange.isEmpty()
                && targets.stream()
                        .anyMatch(target -> !target.queue().isDeclared()
                                || target.queue().topic().queues().size() > 1)) {
            // The queue may have been created after the check, on a topic with rules of its own.
            checkQueues.accept(keys);
        }
        if (Delay.millis(read.headers()) > Delay.MAX_MILLIS && targets.stream().anyMatch(Target::isDelayed)) {
            throw AmqpException.preconditionFailed(
                    "the header " + Delay.HEADER + " must be at most " + Delay.MAX_MILLIS + " ms (366 days)");
        }
        List<RecordHeader> marks = read.headers().containsKey(Deaths.HEADER)
                ? List.of(new RecordHeader(AmqpHeaders.REPUBLISHED, new byte[0]))
                : List.of();
        return of(exchanges, new Head(exchange, routingKey, properties, read, marks), targets, replies);
    }

    /**
     * Addresses a stored message to one queue, whatever its route.
     *
     * @throws AmqpException if its properties are invalid
     */
    public static Envelope direct(AmqpExchanges exchanges, AmqpQueue queue, Message message, List<RecordHeader> marks) {
        Properties read = Properties.read(message.properties());
        checkExpiration(read);
        Head head = new Head(message.exchange(), message.routingKey(), message.properties(), read, marks);
        return of(exchanges, head, List.of(new Target(queue, 0)), Set.of());
    }

    private static void checkExpiration(Properties read) {
        String expiration = read.expiration();
        if (expiration != null && !expiration.matches("[0-9]{1,18}")) {
            throw AmqpException.preconditionFailed("invalid expiration '" + expiration + "'");
        }
    }

    private static void check(Properties read, String user) {
        checkExpiration(read);
        String claimed = read.userId();
        if (claimed != null && !claimed.equals(user)) {
            throw AmqpException.preconditionFailed(
                    "user_id property set to '" + claimed + "' but authenticated user was '" + user + "'");
        }
    }

    /** Gives the headers of a routed message the form in which consumers get them. */
    static Envelope of(AmqpExchanges exchanges, Head sent, List<Target> targets, Set<ReplyAddress> replies) {
        Properties read = sent.read();
        if (read.headers().isEmpty()) {
            return new Envelope(exchanges, sent, targets, replies);
        }
        byte[] properties = sent.properties();
        if (read.headers().containsKey(RoutingKeys.BCC) && !(targets.isEmpty() && replies.isEmpty())) {
            properties = ContentProperties.withHeaders(properties, Map.of(), Set.of(RoutingKeys.BCC));
        }
        if (targets.stream().anyMatch(Target::isDelayed)) {
            properties = ContentProperties.withHeaders(properties, Delay.elapsed(read.headers()), Set.of());
        }
        List<RecordHeader> shared = new ArrayList<>(sent.shared());
        if (!targets.isEmpty()) {
            shared.addAll(AmqpHeaders.copies(properties));
        }
        Head head = new Head(sent.exchange(), sent.routingKey(), properties, read.withoutHeaders(), shared);
        return new Envelope(exchanges, head, targets, replies);
    }

    /** Whether the message has a destination. */
    public boolean isRouted() {
        return !targets.isEmpty() || !replies.isEmpty();
    }

    /** Returns how often the message counts against a quota: once for each queue, and at least once. */
    public int copies() {
        return Math.max(1, targets.size());
    }

    /** Whether the message is a request that expects a direct reply. */
    public boolean wantsDirectReply() {
        return ReplyAddress.PSEUDO_QUEUE.equals(head.read().replyTo());
    }

    public Envelope withReplyTo(ReplyAddress address) {
        byte[] properties = ContentProperties.with(head.properties(), Property.REPLY_TO, address.name());
        Head next = new Head(head.exchange(), head.routingKey(), properties, head.read(), head.shared());
        return new Envelope(exchanges, next, targets, replies);
    }

    Envelope only(Target target) {
        return new Envelope(exchanges, head, List.of(target), Set.of());
    }

    /** Returns an estimate of the memory that the message needs until it is stored, without its body. */
    public long bytes() {
        long bytes = MESSAGE_BYTES + (long) head.properties().length;
        for (RecordHeader header : head.shared()) {
            byte[] value = header.value();
            bytes += HEADER_BYTES + header.key().length() + (value == null ? 0 : value.length);
        }
        // Each queue has its own copy of exchange and routing key, and its own list of headers.
        int own = head.exchange().length()
                + head.routingKey().length()
                + Long.BYTES * head.shared().size();
        return bytes + (long) (DESTINATION_BYTES + own) * (targets.size() + replies.size());
    }

    public Message message(byte[] body) {
        return new Message(head.exchange(), head.routingKey(), head.properties(), body);
    }

    /** Returns the headers of the message's record in one queue. */
    List<RecordHeader> recordHeaders(Message message, Target target) {
        AmqpQueue queue = target.queue();
        List<RecordHeader> headers = new ArrayList<>(message.headers(queue, head.read()));
        if (target.isDelayed()) {
            byte[] millis = Long.toString(target.delayMillis()).getBytes(StandardCharsets.UTF_8);
            headers.add(new RecordHeader(ReservedHeaders.DELAY_MILLIS, millis));
        }
        headers.addAll(head.shared());
        return headers;
    }
}
