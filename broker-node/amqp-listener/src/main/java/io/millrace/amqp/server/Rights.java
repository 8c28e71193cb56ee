package io.millrace.amqp.server;

import io.millrace.amqp.queue.Vhosts;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Change;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.FaultException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The rights that methods need. They are those of RabbitMQ: an exchange counts as a topic. Only the default exchange has
 * none of its own, since it leads to the queue that a message names. Pure.
 */
public final class Rights {
    private static final String DEAD_LETTER_EXCHANGE = "x-dead-letter-exchange";
    private static final String DEAD_LETTER_KEY = "x-dead-letter-routing-key";
    private static final String ALTERNATE_EXCHANGE = "alternate-exchange";

    private Rights() {}

    /** What a client does with a queue or an exchange. */
    public record Right(Operation operation, Resource resource) {}

    /**
     * Returns the rights for a method. The first is that on what the method changes.
     *
     * @param named returns the queue that a name refers to
     */
    public static List<Right> of(ClientMethod method, UnaryOperator<String> named) {
        return switch (method) {
            case ClientMethod.QueueDeclare declare ->
                declare.passive() ? List.of(queue(Operation.DESCRIBE, named.apply(declare.queue()))) : of(declare);
            case ClientMethod.QueueDelete delete -> List.of(queue(Operation.DELETE, named.apply(delete.queue())));
            case ClientMethod.QueuePurge purge -> List.of(queue(Operation.READ, named.apply(purge.queue())));
            case ClientMethod.Consume consume -> List.of(queue(Operation.READ, named.apply(consume.queue())));
            case ClientMethod.Get get -> List.of(queue(Operation.READ, named.apply(get.queue())));
            case ClientMethod.Publish publish ->
                publish.exchange().isEmpty()
                        ? List.of() // by the message's routing keys, which its properties may have, too
                        : List.of(exchange(Operation.WRITE, publish.exchange()));
            case ClientMethod.ExchangeDeclare declare -> {
                List<Right> rights = new ArrayList<>();
                rights.add(exchange(declare.passive() ? Operation.DESCRIBE : Operation.CREATE, declare.exchange()));
                if (declare.arguments().get(ALTERNATE_EXCHANGE) instanceof String other && !declare.passive()) {
                    rights.add(exchange(Operation.WRITE, other));
                }
                yield rights;
            }
            case ClientMethod.ExchangeDelete delete -> List.of(exchange(Operation.DELETE, delete.exchange()));
            case ClientMethod.Bind bind ->
                List.of(
                        bind.isQueue()
                                ? queue(Operation.WRITE, named.apply(bind.destination()))
                                : exchange(Operation.WRITE, bind.destination()),
                        exchange(Operation.READ, bind.source()));
            default -> List.of();
        };
    }

    private static List<Right> of(ClientMethod.QueueDeclare declare) {
        List<Right> rights = new ArrayList<>();
        rights.add(queue(Operation.CREATE, name(declare)));
        rights.addAll(deadLetters(declare.arguments()));
        return rights;
    }

    /** The broker names the queue if the client does not. */
    private static String name(ClientMethod.QueueDeclare declare) {
        return declare.queue().isEmpty() ? "amq.gen-" : declare.queue();
    }

    /**
     * Returns the further rights for a declaration that creates its queue or exchange. Dead letters and an alternate
     * exchange take messages out of it, as a binding does. A declaration of what exists moves nothing.
     */
    public static List<Right> ofCreation(ClientMethod method) {
        if (method instanceof ClientMethod.QueueDeclare declare
                && declare.arguments().containsKey(DEAD_LETTER_EXCHANGE)) {
            return List.of(queue(Operation.READ, name(declare)));
        }
        if (method instanceof ClientMethod.ExchangeDeclare declare
                && declare.arguments().containsKey(ALTERNATE_EXCHANGE)) {
            return List.of(exchange(Operation.READ, declare.exchange()));
        }
        return List.of();
    }

    /**
     * Starts the work of a method whose rights were checked. If the method changes a queue, an exchange or a binding, the
     * audit log gets its content and its result.
     *
     * @param named returns the queue that a name refers to
     */
    public static <T> CompletableFuture<T> audited(
            Caller caller,
            ClientMethod method,
            UnaryOperator<String> named,
            Supplier<? extends CompletableFuture<T>> work) {
        String detail = caller.access() == null ? null : detail(method);
        return detail == null
                ? work.get()
                : change(caller, of(method, named).get(0)).with(detail).start(work);
    }

    /** Returns what a method changes; null: nothing. */
    private static @Nullable String detail(ClientMethod method) {
        return switch (method) {
            case ClientMethod.QueueDeclare declare
            when !declare.passive() -> "queue.declare" + targets(declare.arguments());
            case ClientMethod.ExchangeDeclare declare
            when !declare.passive() -> "exchange.declare" + targets(declare.arguments());
            case ClientMethod.QueueDelete _ -> "queue.delete";
            case ClientMethod.ExchangeDelete _ -> "exchange.delete";
            case ClientMethod.QueuePurge _ -> "queue.purge";
            case ClientMethod.Bind bind ->
                (bind.isQueue() ? "queue" : "exchange") + (bind.isAdded() ? ".bind" : ".unbind") + " source="
                        + bind.source() + " routing-key=" + bind.routingKey();
            default -> null;
        };
    }

    /** Returns the arguments that send messages elsewhere. */
    private static String targets(Map<String, @Nullable Object> arguments) {
        return Stream.of(DEAD_LETTER_EXCHANGE, DEAD_LETTER_KEY, ALTERNATE_EXCHANGE)
                .filter(name -> arguments.get(name) instanceof String)
                .map(name -> " " + name + "=" + arguments.get(name))
                .collect(Collectors.joining());
    }

    /** A queue's dead letters are written in the name of the client that declares it. */
    private static List<Right> deadLetters(Map<String, @Nullable Object> arguments) {
        if (!(arguments.get(DEAD_LETTER_EXCHANGE) instanceof String exchange)) {
            return List.of();
        }
        if (!exchange.isEmpty()) {
            return List.of(exchange(Operation.WRITE, exchange));
        }
        // Without a routing key a dead letter goes to the queue that it names itself, which may be any.
        return List.of(
                arguments.get(DEAD_LETTER_KEY) instanceof String key
                        ? queue(Operation.WRITE, key)
                        : new Right(Operation.WRITE, Resource.EVERY_QUEUE));
    }

    public static List<Right> ofRoutes(Collection<String> queues) {
        return queues.stream().map(queue -> queue(Operation.WRITE, queue)).toList();
    }

    private static Right queue(Operation operation, String name) {
        return new Right(operation, Resource.queue(name));
    }

    private static Right exchange(Operation operation, String name) {
        return new Right(operation, Resource.topic(name));
    }

    /**
     * Checks rights of a client.
     *
     * @throws AmqpException ACCESS_REFUSED, with the text of RabbitMQ
     */
    public static void check(Caller caller, List<Right> rights) {
        for (Right right : rights) {
            var _ = change(caller, right);
        }
    }

    private static Change change(Caller caller, Right right) {
        try {
            return caller.change(right.operation(), right.resource());
        } catch (FaultException e) {
            QualifiedName name = caller.qualify(right.resource().shownName());
            boolean isQueue = right.resource().kind() == Resource.Kind.QUEUE;
            throw new AmqpException(
                    ReplyCode.ACCESS_REFUSED,
                    word(right.operation()) + " access to " + (isQueue ? Vhosts.queue(name) : Vhosts.exchange(name))
                            + " refused for user '" + caller.user() + "'");
        }
    }

    /** Returns RabbitMQ's name of the permission. */
    private static String word(Operation operation) {
        return switch (operation) {
            case CREATE, DELETE, ALTER -> "configure";
            default -> operation.name().toLowerCase(Locale.ROOT);
        };
    }
}
