package io.millrace.amqp.publish;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.topology.AmqpExchanges.Target;
import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.RouteAuthors.Origin;
import io.millrace.broker.access.RouteAuthors.Route;
import io.millrace.broker.login.Logins;
import io.millrace.broker.login.QueueStorage;
import io.millrace.broker.metadata.image.QueuePolicy;
import io.millrace.broker.metadata.policy.PolicyKey;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the dead letters that pass the default exchange out of topics to which the author of their route may not write.
 * A binding is checked only when it is added, because it is deleted with its queue. Thread safe.
 */
final class DeadLetterRights {
    private static final Logger LOG = LoggerFactory.getLogger(DeadLetterRights.class);
    private static final int MAX_ROUTES = 10_000;

    private final Logins logins;
    private final Cache<Route, Boolean> logged = CacheBuilder.newBuilder()
            .maximumSize(MAX_ROUTES)
            .expireAfterWrite(Duration.ofMinutes(10))
            .build();
    private volatile Decisions decisions = new Decisions(AccessImage.EMPTY);

    /** A decision may examine every user, so it is kept until the users or the rules change. */
    private record Decisions(AccessImage image, Cache<Route, Boolean> isAllowed) {
        Decisions(AccessImage image) {
            this(image, CacheBuilder.newBuilder().maximumSize(MAX_ROUTES).build());
        }
    }

    DeadLetterRights(Logins logins) {
        this.logins = logins;
    }

    /** Returns a dead letter of a queue without the targets that it may not reach. */
    Envelope allowed(AmqpQueue source, Envelope letter) {
        if (!letter.head().exchange().isEmpty() || !logins.isRequired()) {
            return letter;
        }
        return new Envelope(
                letter.exchanges(),
                letter.head(),
                letter.targets().stream()
                        .filter(target -> isAllowed(source, target))
                        .toList(),
                letter.replies());
    }

    private boolean isAllowed(AmqpQueue source, Target target) {
        QueuePolicy policy = source.policy();
        boolean isOfPolicy = policy.deadLetterExchange() == null || policy.isFromPolicy(PolicyKey.DEAD_LETTER_EXCHANGE);
        return QueueStorage.sources(target.queue().topic(), target.queue().name()).stream()
                .map(topic -> new Route(
                        source.topic().namespace(),
                        source.entry().sourceName(),
                        source.topic().queueConfig().declarer(),
                        isOfPolicy ? Origin.POLICY : Origin.ARGUMENTS,
                        policy.isFromPolicy(PolicyKey.DEAD_LETTER_ROUTING_KEY),
                        target.queue().name(),
                        topic))
                .allMatch(route -> current().isAllowed().asMap().computeIfAbsent(route, this::decide));
    }

    @SuppressWarnings("ReferenceEquality") // Equals would compare all rules, for each message.
    private Decisions current() {
        AccessImage image = logins.image();
        Decisions known = decisions;
        if (known.image() != image) {
            known = new Decisions(image);
            decisions = known;
        }
        return known;
    }

    private boolean decide(Route route) {
        Optional<String> refused = logins.refusedAuthor(route);
        if (refused.isPresent() && logged.asMap().putIfAbsent(route, true) == null) {
            LOG.warn(
                    "Cannot move dead letters from queue {} to queue {}, because {} may not write to its topic {}. The"
                            + " author of the route and the creator of its target need that permission; if one is unknown,"
                            + " so does every user who could be it. The letters stay in their queue. Grant the permission,"
                            + " or create the route or its target again as a user who has it.",
                    route.namespace().qualify(route.source()),
                    route.target(),
                    refused.get(),
                    route.topic().topic());
        }
        return refused.isEmpty();
    }
}
