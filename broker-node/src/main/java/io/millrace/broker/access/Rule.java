package io.millrace.broker.access;

import com.google.common.net.InetAddresses;
import io.millrace.broker.name.Namespace;
import java.util.Comparator;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Allows or denies one operation on the resources of one name or prefix. Equal rules are one rule.
 *
 * @param subject {@code user:NAME}, {@code role:NAME}, or {@code *} for every user
 * @param address the IP address of the client, or {@code *}
 * @param namespace of the resource. A rule for the cluster is in the default one, a rule for a namespace in that one
 * @param name of the resource, or the prefix of names; an empty prefix stands for all
 */
public record Rule(
        Effect effect,
        String subject,
        String address,
        Namespace namespace,
        Resource.Kind kind,
        String name,
        boolean isPrefix,
        Operation operation)
        implements Comparable<Rule> {
    public static final String ANY = "*";

    private static final Pattern SUBJECT = Pattern.compile("\\*|(user|role):" + User.NAME);
    private static final Pattern ADDRESS = Pattern.compile("\\*|[0-9a-fA-F:.]{2,45}");
    private static final Pattern NAME = Pattern.compile("[a-zA-Z0-9._-]{0,249}");

    private static final Comparator<Rule> ORDER = Comparator.comparing(Rule::namespace)
            .thenComparing(Rule::subject)
            .thenComparing(Rule::kind)
            .thenComparing(Rule::name)
            .thenComparing(Rule::isPrefix)
            .thenComparing(Rule::effect)
            .thenComparing(Rule::operation)
            .thenComparing(Rule::address);

    /** The names are part of the storage format. */
    public enum Effect {
        ALLOW,
        DENY
    }

    public Rule {
        namespace = new Resource(kind, name).scope(namespace);
    }

    /** Creates a rule in the default namespace. */
    public Rule(
            Effect effect,
            String subject,
            String address,
            Resource.Kind kind,
            String name,
            boolean isPrefix,
            Operation operation) {
        this(effect, subject, address, Namespace.DEFAULT, kind, name, isPrefix, operation);
    }

    /** Returns why there must not be such a rule; null: it may be stored. */
    public @Nullable String fault() {
        if (!SUBJECT.matcher(subject).matches()) {
            return "A rule is for user:NAME, role:NAME or *, not for '" + subject + "'.";
        }
        if (!ADDRESS.matcher(address).matches()) {
            return "The address of a rule is an IP address or *, not '" + address + "'.";
        }
        if (namespace.nameFault() != null || (kind == Resource.Kind.NAMESPACE && isPrefix)) {
            return "A rule is for one namespace, by its full name.";
        }
        if (kind == Resource.Kind.CLUSTER
                ? !name.isEmpty() || isPrefix
                : !NAME.matcher(name).matches()) {
            return kind == Resource.Kind.CLUSTER
                    ? "A rule for the cluster has no name."
                    : "The name in a rule has at most 249 of the characters a-z A-Z 0-9 . _ -, not '" + name + "'.";
        }
        return name.isEmpty() && !isPrefix && kind != Resource.Kind.CLUSTER
                ? "A rule for a " + kind.word() + " needs a name or a prefix."
                : null;
    }

    /** Whether the rule applies to a client with this address. An IPv6 address has several spellings. */
    boolean isFor(String client) {
        return address.equals(ANY)
                || address.equals(client)
                || (address.contains(":") && canonical(address).equals(canonical(client)));
    }

    private static String canonical(String text) {
        int zone = text.indexOf('%');
        String bare = zone < 0 ? text : text.substring(0, zone);
        return InetAddresses.isInetAddress(bare) ? InetAddresses.toAddrString(InetAddresses.forString(bare)) : text;
    }

    boolean matches(Resource resource) {
        return kind == resource.kind()
                && (isPrefix
                        ? resource.name().startsWith(name)
                        : resource.name().equals(name));
    }

    @Override
    public int compareTo(Rule other) {
        return ORDER.compare(this, other);
    }

    /** Returns the rule as a sentence for people: {@code allow user:billing READ on topic orders-*}. */
    @Override
    public String toString() {
        return effect.name().toLowerCase(Locale.ROOT) + " " + subject + " " + operation + " on "
                + (kind == Resource.Kind.CLUSTER ? "the cluster" : kind.word() + " " + name + (isPrefix ? "*" : ""))
                + (namespace.isDefault() || kind == Resource.Kind.NAMESPACE ? "" : " in namespace " + namespace)
                + (address.equals(ANY) ? "" : " from " + address);
    }
}
