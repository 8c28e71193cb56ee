package io.millrace.broker.access;

import java.util.List;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * The subject of a certificate, such as {@code CN=ann,O=Acme}. Kafka names the user by all of it, and Millrace by its
 * common name. Immutable and pure.
 */
public final class CertificateName {
    private static final String USER = "user:";

    private final String text;
    private final List<Rdn> attributes;

    private CertificateName(String text, List<Rdn> attributes) {
        this.text = text;
        this.attributes = attributes;
    }

    /** Returns null if the text is not a distinguished name. */
    public static @Nullable CertificateName parse(String name) {
        if (name.indexOf('=') < 0) {
            return null;
        }
        try {
            return of(new X500Principal(name));
        } catch (RuntimeException e) {
            // Replicas parse the subjects of stored rules, so no text may make this method fail.
            return null;
        }
    }

    /** Returns null if the attributes of the subject cannot be read. */
    public static @Nullable CertificateName of(X500Principal subject) {
        try {
            return new CertificateName(subject.getName(), new LdapName(subject.getName()).getRdns());
        } catch (InvalidNameException e) {
            return null;
        }
    }

    /** Returns the name in a rule for {@code user:CN=ann}, or null if the rule has another kind of subject. */
    public static @Nullable CertificateName in(Rule rule) {
        return rule.subject().startsWith(USER) ? parse(rule.subject().substring(USER.length())) : null;
    }

    /** Returns the name in the form of RFC 2253. */
    public String text() {
        return text;
    }

    /** Returns the common name, or an empty string unless there is exactly one. */
    public String user() {
        List<Rdn> names = ofType("CN");
        return names.size() == 1 ? String.valueOf(names.get(0).getValue()) : "";
    }

    /** Whether another name has one of the attributes of this one, but with a different value. */
    boolean contradicts(CertificateName other) {
        return attributes.stream().anyMatch(own -> {
            List<Rdn> alike = other.ofType(own.getType());
            return !alike.isEmpty() && !alike.contains(own);
        });
    }

    private List<Rdn> ofType(String type) {
        return attributes.stream()
                .filter(attribute -> attribute.getType().equalsIgnoreCase(type))
                .toList();
    }
}
