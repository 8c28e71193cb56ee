package io.millrace.amqp.queue;

import io.millrace.amqp.wire.AmqpException;
import org.jspecify.annotations.Nullable;

/**
 * Compares a declaration with an earlier one. The texts are those that RabbitMQ sends, because some programs parse them.
 *
 * @param resource as RabbitMQ names it
 */
public record Inequivalence(String resource) {
    /** @throws AmqpException PRECONDITION_FAILED if the values differ */
    public void compare(String name, String received, String current) {
        if (!received.equals(current)) {
            throw differs(name, "received '" + received + "' but current is '" + current + "'");
        }
    }

    /**
     * Compares an argument, which one of the declarations may not have.
     *
     * @param received as {@code type:value}; null: not given
     */
    public void compareArgument(String name, @Nullable String received, @Nullable String current) {
        if (received != null && current != null) {
            compare(name, value(received), value(current));
        } else if (received != null || current != null) {
            throw differs(name, "received " + shown(received) + " but current is " + shown(current));
        }
    }

    static String value(String argument) {
        return argument.substring(argument.indexOf(':') + 1);
    }

    private static String shown(@Nullable String argument) {
        return argument == null
                ? "none"
                : "the value '" + value(argument) + "' of type '" + argument.substring(0, argument.indexOf(':')) + "'";
    }

    private AmqpException differs(String name, String difference) {
        return AmqpException.preconditionFailed("inequivalent arg '" + name + "' for " + resource + ": " + difference);
    }
}
