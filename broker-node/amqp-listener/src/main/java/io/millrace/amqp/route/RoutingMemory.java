package io.millrace.amqp.route;

import io.millrace.amqp.wire.AmqpException;
import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.exchange.ExchangeSet;
import java.util.Collection;

/**
 * Limits the memory that the keys and arguments of exchanges and bindings take, stored and parsed. Every broker holds
 * all of them, so the limit does not depend on one broker's heap.
 */
public final class RoutingMemory {
    static final long MAX_BYTES = 48 << 20;

    /** An estimate for each word of a topic pattern. */
    private static final int WORD_BYTES = 100;

    /** An estimate for each byte of encoded arguments. */
    private static final int ARGUMENT_BYTES = 16;

    private static final String TOPIC = ExchangeMatcher.Type.TOPIC.text();

    private RoutingMemory() {}

    /** Returns the estimate for an exchange with its bindings. */
    public static long of(ExchangeEntry exchange) {
        long bytes = (long) ARGUMENT_BYTES * exchange.arguments().size();
        for (BindingEntry binding : exchange.bindings()) {
            bytes += of(exchange, binding);
        }
        return bytes;
    }

    /** Returns the estimate for a binding. */
    public static long of(ExchangeEntry source, BindingEntry binding) {
        String key = binding.key();
        // A delayed message exchange may route by topic.
        long words = source.type().equals(TOPIC) || source.type().equals(ExchangeKind.DELAYED)
                ? 1 + key.chars().filter(each -> each == '.').count()
                : 0;
        return 2L * key.length()
                + WORD_BYTES * words
                + (long) ARGUMENT_BYTES * binding.arguments().size();
    }

    /**
     * Checks that there is room for more.
     *
     * @param existing the exchanges of all virtual hosts
     * @throws AmqpException PRECONDITION_FAILED
     */
    public static void check(Collection<ExchangeSet> existing, long moreBytes) {
        long bytes = existing.stream()
                .flatMap(set -> set.stored().values().stream())
                .mapToLong(RoutingMemory::of)
                .sum();
        if (moreBytes > 0 && bytes + moreBytes > MAX_BYTES) {
            throw AmqpException.preconditionFailed(
                    "the keys and arguments of all exchanges and bindings would use more than " + (MAX_BYTES >> 20)
                            + " MiB of memory; delete unused bindings, or use shorter keys and arguments");
        }
    }
}
