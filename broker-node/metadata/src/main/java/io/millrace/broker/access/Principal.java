package io.millrace.broker.access;

import java.util.Set;

/**
 * The facts about a client that decide which rules apply to it.
 *
 * @param subjects its user and its known roles, as rules name them, and {@link Rule#ANY}
 * @param hasUnknownRoles it may have further roles, so every DENY for a role applies to it
 * @param commonName the name of its user, if that user authenticates with certificates; otherwise empty
 * @param certificate the subject of its certificate, in the form of RFC 2253; empty if unknown
 */
record Principal(Set<String> subjects, String address, boolean hasUnknownRoles, String commonName, String certificate) {
    Principal(Set<String> subjects, String address) {
        this(subjects, address, false, "", "");
    }

    static Principal of(User user, String address, Credential credential) {
        return new Principal(
                user.subjects(),
                address,
                credential.hasUnknownRoles(),
                user.method() == User.Method.CERTIFICATE ? user.name() : "",
                credential.certificateSubject());
    }
}
