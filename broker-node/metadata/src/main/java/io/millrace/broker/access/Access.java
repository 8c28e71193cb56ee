package io.millrace.broker.access;

import io.millrace.broker.access.Rules.Decision;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides what the users of a cluster may do, by the newest users and rules. Thread safe.
 *
 * @param image the newest users and rules
 * @param storedQueues returns the queues for whose messages the broker has created a topic; empty for other topics.
 *     The name of {@link Resource#EVERY_QUEUE} stands for an unknown queue: a rule that denies any queue then applies
 * @param queueSources returns what a queue exposes; empty if the queue does not exist, or the broker created its topic
 * @param audit receives refusals and changes
 */
public record Access(
        Supplier<AccessImage> image,
        Function<QualifiedName, List<String>> storedQueues,
        Function<QualifiedName, List<QueueSource>> queueSources,
        Audit audit) {
    /** The user name of the administrator on the broker's own machine. No stored user can have it. */
    public static final String LOCAL_ADMINISTRATOR = "(local administrator)";

    /** The names of the topics that the broker creates for the queues of RabbitMQ's clients begin with this. */
    public static final String STORAGE_PREFIX = "amqp-";

    /** The names of the queues of share groups begin with this. */
    public static final String SHARE_PREFIX = "share.";

    /**
     * The topic whose records a queue delivers.
     *
     * @param group the share group that owns the queue; empty: none
     */
    public record QueueSource(String topic, String group, QueueCreator creator) {}

    /** Creates the decisions for a cluster without topics. */
    public Access(Supplier<AccessImage> image, Audit audit) {
        this(image, topic -> List.of(), queue -> List.of(), audit);
    }

    /** Returns whether the caller may do this, and why. Administrators need no rule, and none applies to them. */
    public Decision decide(Caller caller, Operation operation, Resource resource) {
        if (caller.user().equals(LOCAL_ADMINISTRATOR)) {
            return Decision.ADMINISTRATOR;
        }
        AccessImage current = image.get();
        User user = user(caller, current);
        if (user == null) {
            return Decision.NONE;
        }
        if (user.isAdministrator()) {
            return Decision.ADMINISTRATOR;
        }
        return new UserRights(this, current.rules(), principal(user, caller), caller.namespace())
                .decide(operation, resource);
    }

    private static Principal principal(User user, Caller caller) {
        return Principal.of(user, caller.address(), caller.login().credential());
    }

    /**
     * Whether a caller may use its namespace: the default one, that of its user, or one in which a rule allows it
     * something. A caller that may change all rules may use all namespaces.
     */
    boolean mayEnter(Caller caller) {
        Namespace namespace = caller.namespace();
        if (namespace.isDefault()) {
            return true;
        }
        AccessImage current = image.get();
        User user = user(caller, current);
        return (user != null
                        && (user.namespace().equals(namespace)
                                || current.rules().allowsAny(principal(user, caller), namespace)))
                || decide(caller, Operation.ALTER, Resource.CLUSTER).isAllowed();
    }

    /** Returns the user whose rights a caller has; null: there is none. */
    public @Nullable User user(Caller caller) {
        return user(caller, image.get());
    }

    private static @Nullable User user(Caller caller, AccessImage current) {
        return current.isDisabled(caller.user())
                ? null
                : caller.login().credential().user(caller.user(), current);
    }

    boolean isAdministrator(Caller caller) {
        User user = user(caller);
        return caller.user().equals(LOCAL_ADMINISTRATOR) || (user != null && user.isAdministrator());
    }

    boolean hasAnyPermission(Caller caller) {
        User user = user(caller);
        return isAdministrator(caller) || (user != null && image.get().rules().allowsAnywhere(principal(user, caller)));
    }
}
