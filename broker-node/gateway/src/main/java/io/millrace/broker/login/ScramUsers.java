package io.millrace.broker.login;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Change;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.ScramVerifier;
import io.millrace.broker.access.User;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.protocol.Faults;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Changes users' passwords for one mechanism each, as Kafka's tools do. Any thread may call; a change blocks, and fails
 * as {@link MetadataShard} does.
 */
public record ScramUsers(MetadataShard metadata) {
    /**
     * Checks that the caller may change a user.
     *
     * @throws io.millrace.error.FaultException NOT_AUTHORIZED, INVALID_REQUEST: the broker has no users
     */
    public void check(Caller caller, String name) {
        var _ = authorize(caller, name);
    }

    private static Change authorize(Caller caller, String name) {
        if (caller.access() == null) {
            throw Faults.invalid(
                    "cluster", "User management is disabled because the broker setting 'security' is not 'on'.");
        }
        return caller.administer(Operation.ALTER, Resource.administered("user/" + name), false);
    }

    /**
     * Sets and removes verifiers, in one step. Creates the user in the caller's namespace if it does not exist.
     *
     * @param changes null removes the verifier of a mechanism
     * @return false: there is no verifier to be removed
     */
    public boolean change(Caller caller, String name, Map<ScramVerifier.Mechanism, @Nullable ScramVerifier> changes) {
        Change change = authorize(caller, name);
        User known = metadata.image().access().user(name);
        List<ScramVerifier> next = new ArrayList<>();
        for (ScramVerifier each : known == null ? List.<ScramVerifier>of() : known.verifiers()) {
            // A password that Millrace stored has a verifier for each mechanism: the old ones go together.
            if (!changes.containsKey(each.mechanism()) && !isOfMillrace(each)) {
                next.add(each);
            }
        }
        for (Map.Entry<ScramVerifier.Mechanism, @Nullable ScramVerifier> one : changes.entrySet()) {
            ScramVerifier verifier = one.getValue();
            if (verifier != null) {
                next.add(verifier);
            } else if (known == null
                    || known.verifiers().stream().noneMatch(each -> each.mechanism() == one.getKey())) {
                return false;
            }
        }
        User user = known == null
                ? new User(
                        name,
                        User.Method.PASSWORD,
                        Set.of(),
                        false,
                        next,
                        metadata.image().access().certificatesSinceMillis(name),
                        caller.namespace())
                : new User(
                        name,
                        known.method(),
                        known.roles(),
                        known.isAdministrator(),
                        next,
                        known.certificatesSinceMillis(),
                        known.namespace(),
                        known.isDisabled());
        change.with((known == null ? "create user, " : "") + "password for " + changes.keySet())
                .run(() -> metadata.access().putUser(user, known));
        return true;
    }

    /** Kafka's tools choose longer salts, and other rounds. */
    private static boolean isOfMillrace(ScramVerifier verifier) {
        return verifier.rounds() == PasswordChecks.ROUNDS && verifier.salt().length == ScramVerifier.SALT_BYTES;
    }
}
