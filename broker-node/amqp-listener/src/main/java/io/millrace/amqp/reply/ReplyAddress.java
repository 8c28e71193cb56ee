package io.millrace.amqp.reply;

import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.ReplyConsumer;
import java.util.Base64;
import java.util.random.RandomGenerator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a channel that consumes direct replies. The name cannot be guessed, so knowing it is the permission to
 * reply.
 *
 * @param name the pseudo-queue's name, the channel's broker and a random part, separated by dots
 */
public record ReplyAddress(Namespace namespace, String name) {
    public static final String PSEUDO_QUEUE = "amq.rabbitmq.reply-to";

    private static final String PREFIX = PSEUDO_QUEUE + ".";
    private static final Pattern BROKER = Pattern.compile(Pattern.quote(PREFIX) + "([0-9]{1,10})\\.");
    private static final int RANDOM_BYTES = 16;

    static ReplyAddress create(Namespace namespace, int broker, RandomGenerator random) {
        byte[] secret = new byte[RANDOM_BYTES];
        random.nextBytes(secret);
        return new ReplyAddress(
                namespace,
                PREFIX + broker + "." + Base64.getUrlEncoder().withoutPadding().encodeToString(secret));
    }

    /** Returns the address that a routing key or queue name denotes; null: it denotes a queue. */
    public static @Nullable ReplyAddress parse(Namespace namespace, String name) {
        return name.startsWith(PREFIX) ? new ReplyAddress(namespace, name) : null;
    }

    static ReplyAddress decode(ReplyConsumer consumer) {
        return new ReplyAddress(new Namespace(consumer.getNamespace()), consumer.getName());
    }

    ReplyConsumer encode() {
        return ReplyConsumer.newBuilder()
                .setNamespace(namespace.name())
                .setName(name)
                .build();
    }

    /** Returns the id of the channel's broker; -1: the name is malformed. */
    int broker() {
        Matcher matcher = BROKER.matcher(name);
        long id = matcher.lookingAt() ? Long.parseLong(matcher.group(1)) : -1;
        return id <= Integer.MAX_VALUE ? (int) id : -1;
    }
}
