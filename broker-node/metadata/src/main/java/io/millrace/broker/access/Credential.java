package io.millrace.broker.access;

import io.millrace.broker.name.Namespace;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** What proves the user name of a client, and how long it counts. Immutable and pure. */
public sealed interface Credential {
    /** Whether the proof still counts, by the newest users and tokens. */
    default boolean isValid(String user, AccessImage image, long nowMillis) {
        return nowMillis < endMillis() && !image.isDisabled(user) && proves(user, image);
    }

    /** Whether the proof matches the newest users and tokens, regardless of its expiry. */
    boolean proves(String user, AccessImage image);

    /** Whether the proof ended before it expired: its user, password, token or certificate was removed, or its user disabled. */
    default boolean isRevoked(String user, AccessImage image, long nowMillis) {
        return nowMillis < endMillis() && !isValid(user, image, nowMillis);
    }

    /** Returns the time at which the proof expires; {@link Long#MAX_VALUE}: it does not. */
    default long endMillis() {
        return Long.MAX_VALUE;
    }

    /** Whether a newer proof of the same user carries the same rights. */
    default boolean hasRightsOf(Credential next) {
        return true;
    }

    /** Returns the user whose rights the proof gives; null: there is none. */
    default @Nullable User user(String name, AccessImage image) {
        return image.user(name);
    }

    /** Returns the id of the token that is the proof; empty: there is none. */
    default String token() {
        return "";
    }

    /** Whether the user may have roles that the proof does not list. */
    default boolean hasUnknownRoles() {
        return false;
    }

    /** Returns the subject of the client's certificate, in the form of RFC 2253; empty if there is none, or it is unknown. */
    default String certificateSubject() {
        return "";
    }

    /** Returns the kind of the proof for the audit log, without secrets. */
    String describe();

    /**
     * No proof is necessary: the client is anonymous, or another part of the cluster has checked it.
     *
     * @param token the id of the token that was checked; empty: there was none
     */
    record Checked(String token, String certificateSubject) implements Credential {
        public Checked() {
            this("", "");
        }

        @Override
        public String describe() {
            return "";
        }

        @Override
        public boolean proves(String user, AccessImage image) {
            return true;
        }
    }

    /** A token that the cluster's metadata has. */
    record OfToken(String token, long endMillis) implements Credential {
        @Override
        public String describe() {
            return "token " + token;
        }

        @Override
        public boolean proves(String user, AccessImage image) {
            return image.tokens().containsKey(token);
        }
    }

    /** A password, without the password: it counts until the user has another one. */
    record OfPassword(List<ScramVerifier> verifiers) implements Credential {
        @Override
        public String describe() {
            return "password";
        }

        @Override
        public boolean proves(String user, AccessImage image) {
            User known = image.user(user);
            return known != null && known.verifiers().equals(verifiers);
        }
    }

    /**
     * A certificate of the user.
     *
     * @param beginMillis from which it is valid; revocation compares it
     */
    record OfCertificate(String certificateSubject, long beginMillis, long endMillis) implements Credential {
        @Override
        public boolean hasRightsOf(Credential next) {
            return certificateSubject.equals(next.certificateSubject());
        }

        @Override
        public String describe() {
            return "certificate";
        }

        @Override
        public boolean proves(String user, AccessImage image) {
            User known = image.user(user);
            return known != null
                    && known.method() == User.Method.CERTIFICATE
                    && beginMillis >= known.certificatesSinceMillis();
        }
    }

    /**
     * The signed claims of an identity provider (JWT). The user needs no row.
     *
     * @param roles are added to those in the user's row
     */
    record OfClaims(Set<String> roles, boolean hasUnknownRoles, boolean isAdministrator, long endMillis)
            implements Credential {
        public OfClaims {
            roles = Set.copyOf(roles);
        }

        @Override
        public String describe() {
            return isAdministrator ? "JWT of an administrator" : "JWT";
        }

        @Override
        public boolean proves(String user, AccessImage image) {
            return user(user, image) != null;
        }

        @Override
        public boolean hasRightsOf(Credential next) {
            return next instanceof OfClaims claims
                    && roles.equals(claims.roles)
                    && hasUnknownRoles == claims.hasUnknownRoles
                    && isAdministrator == claims.isAdministrator;
        }

        /** A name belongs to one login method: the claims cannot name a user who logs in otherwise. */
        @Override
        public @Nullable User user(String name, AccessImage image) {
            User known = image.user(name);
            if (known != null && known.method() != User.Method.OIDC) {
                return null;
            }
            Set<String> all = new HashSet<>(roles);
            if (known != null) {
                all.addAll(known.roles());
            }
            return new User(
                    name,
                    User.Method.OIDC,
                    all,
                    isAdministrator || (known != null && known.isAdministrator()),
                    List.of(),
                    0,
                    known == null ? Namespace.DEFAULT : known.namespace());
        }
    }
}
