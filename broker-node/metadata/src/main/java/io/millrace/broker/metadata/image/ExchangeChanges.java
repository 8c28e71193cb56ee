package io.millrace.broker.metadata.image;

import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.BindingEntry.Kind;
import io.millrace.broker.metadata.exchange.BindingEntry.Target;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.exchange.ExchangeSet;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Changes the exchanges and bindings in a {@link ClusterImage}. Pure; changes are idempotent. The limits apply to all
 * namespaces together, and are part of the storage format.
 */
public final class ExchangeChanges {
    public static final int MAX_EXCHANGES = 10_000;
    public static final int MAX_BINDINGS = 50_000;

    /** The maximum length of a name or a routing key. */
    private static final int MAX_NAME = 255;

    private static final int MAX_ARGUMENTS = 16 << 10;

    private ExchangeChanges() {}

    public static Outcome put(ClusterImage image, Namespace namespace, ExchangeEntry exchange) {
        ExchangeEntry known = image.exchanges(namespace).get(exchange.name());
        if (known != null) {
            return known.definition().equals(exchange)
                    ? new Outcome.Unchanged()
                    : refused(exchange.name(), "An exchange with this name already exists.");
        }
        if (exchange.name().isEmpty()
                || exchange.name().length() > MAX_NAME
                || exchange.arguments().size() > MAX_ARGUMENTS) {
            return refused(exchange.name(), "The name or the arguments of the exchange are too long.");
        }
        return count(image, set -> set.stored().size()) >= MAX_EXCHANGES
                ? refused(
                        exchange.name(),
                        "The maximum number of exchanges (" + MAX_EXCHANGES
                                + ") has been reached. Delete unused exchanges.")
                : changed(image, namespace, image.exchanges(namespace).with(exchange));
    }

    /** @param ifUnused refuses the change where the exchange has bindings */
    public static Outcome remove(ClusterImage image, Namespace namespace, String exchange, boolean ifUnused) {
        ExchangeEntry known = image.exchanges(namespace).stored().get(exchange);
        if (known == null) {
            return new Outcome.Unchanged();
        }
        return ifUnused && !known.bindings().isEmpty()
                ? refused(exchange, "The exchange is in use: it has bindings.")
                : changed(image, namespace, image.exchanges(namespace).without(exchange));
    }

    public static Outcome bind(ClusterImage image, Namespace namespace, String source, BindingEntry binding) {
        ExchangeSet all = image.exchanges(namespace);
        ExchangeEntry exchange = all.get(source);
        if (exchange == null) {
            return refused(source, "There is no such exchange.");
        }
        if (exchange.bindings().contains(binding)) {
            return new Outcome.Unchanged();
        }
        Fault missing = missing(image, namespace, binding.target());
        if (missing != null) {
            return new Outcome.Refused(missing);
        }
        if (binding.key().length() > MAX_NAME || binding.arguments().size() > MAX_ARGUMENTS) {
            return refused(source, "The routing key or the arguments of the binding are too long.");
        }
        return count(image, ExchangeSet::bindings) >= MAX_BINDINGS
                ? refused(
                        source,
                        "The maximum number of bindings (" + MAX_BINDINGS
                                + ") has been reached. Delete unused bindings.")
                : changed(image, namespace, all.with(exchange.with(binding)));
    }

    private static @Nullable Fault missing(ClusterImage image, Namespace namespace, Target target) {
        if (target.kind() == Kind.QUEUE) {
            return image.queueTopic(namespace.qualify(target.name())) != null
                    ? null
                    : Fault.of(ErrorCode.UNKNOWN_QUEUE, QueueEntry.resource(target.name()), "There is no such queue.");
        }
        return image.exchanges(namespace).get(target.name()) != null
                ? null
                : fault(target.name(), "There is no such exchange.");
    }

    public static Outcome unbind(ClusterImage image, Namespace namespace, String source, BindingEntry binding) {
        ExchangeEntry exchange = image.exchanges(namespace).stored().get(source);
        return exchange == null || !exchange.bindings().contains(binding)
                ? new Outcome.Unchanged()
                : changed(image, namespace, image.exchanges(namespace).without(exchange, binding));
    }

    /** Returns the image without the bindings to queues that it does not have any more. */
    static ClusterImage withoutQueue(ClusterImage image, QualifiedName queue) {
        ExchangeSet before = image.exchanges(queue.namespace());
        ExchangeSet next = before.unbound(Target.queue(queue.name()));
        return next.equals(before)
                ? image
                : image.withNamespaces(image.namespaces().with(queue.namespace(), next));
    }

    private static Outcome changed(ClusterImage image, Namespace namespace, ExchangeSet next) {
        if (!image.namespaces().contains(namespace)) {
            return new Outcome.Refused(namespace.unknown());
        }
        return Outcome.changed(image.withNamespaces(image.namespaces().with(namespace, next)));
    }

    /** Returns a sum over all namespaces. */
    private static int count(ClusterImage image, ToIntFunction<ExchangeSet> ofOne) {
        return image.namespaces().exchanges().values().stream().mapToInt(ofOne).sum();
    }

    private static Outcome refused(String exchange, String message) {
        return new Outcome.Refused(fault(exchange, message));
    }

    private static Fault fault(String exchange, String message) {
        return Fault.of(ErrorCode.INVALID_REQUEST, "exchange/" + exchange, message);
    }
}
