package io.millrace.amqp.route;

import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.fields.Fields;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * How an exchange routes, according to its declared type and arguments.
 *
 * @param type how it matches bindings
 * @param isDelaying whether it applies the {@link Delay} of a message
 */
public record ExchangeKind(ExchangeMatcher.Type type, boolean isDelaying, Map<String, @Nullable Object> arguments) {
    static final String DELAYED = "x-delayed-message";

    private static final String DELAYED_TYPE = "x-delayed-type";

    /** Returns the kind of a stored exchange. */
    public static ExchangeKind of(ExchangeEntry entry) {
        return of(entry.type(), Fields.ofSorted(entry.arguments().toByteArray()));
    }

    /** @throws AmqpException COMMAND_INVALID for an unknown type, PRECONDITION_FAILED for invalid arguments */
    public static ExchangeKind of(String declared, Map<String, @Nullable Object> arguments) {
        boolean isDelaying = declared.equals(DELAYED);
        ExchangeMatcher.Type type =
                ExchangeMatcher.Type.of(isDelaying ? String.valueOf(arguments.get(DELAYED_TYPE)) : declared);
        if (type == null) {
            throw isDelaying
                    ? AmqpException.preconditionFailed("invalid arg '" + DELAYED_TYPE
                            + "': must be direct, fanout, topic, headers or x-consistent-hash")
                    : new AmqpException(ReplyCode.COMMAND_INVALID, "unknown exchange type '" + declared + "'");
        }
        refuse(type == ExchangeMatcher.Type.CONSISTENT_HASH ? ConsistentHash.problem(arguments) : null);
        return new ExchangeKind(type, isDelaying, arguments);
    }

    /** @throws AmqpException PRECONDITION_FAILED if such an exchange cannot have the binding */
    public void checkBinding(String key, Map<String, @Nullable Object> bindingArguments) {
        refuse(
                type == ExchangeMatcher.Type.CONSISTENT_HASH
                        ? ConsistentHash.keyProblem(key)
                        : type.problem(bindingArguments));
    }

    private static void refuse(@Nullable String problem) {
        if (problem != null) {
            throw AmqpException.preconditionFailed(problem);
        }
    }
}
