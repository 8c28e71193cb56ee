package io.millrace.broker.access;

import io.millrace.broker.access.Rules.Decision;
import io.millrace.broker.name.Namespace;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides what the users of a cluster may do, by the newest users and rules. Thread safe.
 *
 * @param image the newest users and rules
 * @param audit receives refusals and changes
 */
public record Access(Supplier<AccessImage> image, Audit audit) {
    /** The user name of the administrator on the broker's own machine. No stored user can have it. */
    public static final String LOCAL_ADMINISTRATOR = "(local administrator)";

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
        return user.isAdministrator()
                ? Decision.ADMINISTRATOR
                : current.rules().decide(user.subjects(), caller.address(), operation, caller.namespace(), resource);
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
                                || current.rules().allowsAny(user.subjects(), namespace)))
                || decide(caller, Operation.ALTER, Resource.CLUSTER).isAllowed();
    }

    /** Returns the user whose rights a caller has; null: there is none. */
    public @Nullable User user(Caller caller) {
        return user(caller, image.get());
    }

    private static @Nullable User user(Caller caller, AccessImage current) {
        return caller.login().credential().user(caller.user(), current);
    }

    boolean isAdministrator(Caller caller) {
        User user = user(caller);
        return caller.user().equals(LOCAL_ADMINISTRATOR) || (user != null && user.isAdministrator());
    }
}
