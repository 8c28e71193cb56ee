package io.millrace.broker.access;

import org.jspecify.annotations.Nullable;

/**
 * The restrictions of a user that stay after its deletion. Certificates and identity providers can still prove its name.
 *
 * @param certificatesSinceMillis certificates whose validity begins earlier stay revoked, also for a new user of this name
 * @param isDisabled the name stays disabled until a user of this name is created
 */
public record DeletedUser(String name, long certificatesSinceMillis, boolean isDisabled) {
    /** Returns what must stay of a user; null: nothing. */
    public static @Nullable DeletedUser of(User user) {
        boolean isDisabled = user.isDisabled() && user.method() == User.Method.OIDC;
        return isDisabled || user.certificatesSinceMillis() > 0
                ? new DeletedUser(user.name(), user.certificatesSinceMillis(), isDisabled)
                : null;
    }
}
