package io.millrace.broker.access;

import com.google.common.base.Ascii;
import com.google.common.net.InetAddresses;
import io.millrace.broker.name.Namespace;
import io.millrace.text.RuleNames;
import java.nio.charset.StandardCharsets;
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

    /** The longest name of any resource: that of a group, which is a string of Kafka's protocol. */
    public static final int MAX_NAME_BYTES = Short.MAX_VALUE;

    private static final int MAX_SHOWN = 300;
    private static final Pattern ADDRESS = Pattern.compile("\\*|[0-9a-fA-F:.]{2,45}");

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

    Rule withSubject(String other) {
        return new Rule(effect, other, address, namespace, kind, name, isPrefix, operation);
    }

    Rule withAddress(String other) {
        return new Rule(effect, subject, other, namespace, kind, name, isPrefix, operation);
    }

    /** Returns why such a rule must not be added, unless it names an existing user, queue or exchange; null: it may. */
    public @Nullable String fault() {
        return fault(false, false);
    }

    /**
     * Returns why such a rule must not be added; null: it may.
     *
     * @param userExists whether there is a user with exactly the name in the subject
     * @param resourceExists whether there is a queue or an exchange with exactly the name of the rule
     */
    public @Nullable String fault(boolean userExists, boolean resourceExists) {
        String client = RuleMarker.unmarked(this).address;
        String fault = client.equals(ANY) || InetAddresses.isInetAddress(client) ? formatFault() : addressFault();
        if (fault == null) {
            fault = RuleNames.subjectFault(subject, userExists);
        }
        return fault == null ? RuleNames.resourceFault(name, kind == Resource.Kind.TOPIC, resourceExists) : fault;
    }

    private String addressFault() {
        return "The address in a rule must be an IP address or *, not '" + shown(address) + "'.";
    }

    private static String shown(String text) {
        return Ascii.truncate(text, MAX_SHOWN, "...").replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]", "?");
    }

    /**
     * Returns why the metadata cannot contain such a rule; null: it can. Replicas decide by it, also for the entries of
     * earlier releases, which accepted some addresses that no client has.
     */
    public @Nullable String formatFault() {
        boolean isNamed = subject.startsWith("user:") || subject.startsWith("role:");
        if (!subject.equals(ANY) && !(isNamed && User.isExternalName(subject.substring(subject.indexOf(':') + 1)))) {
            return "The subject of a rule must be user:NAME, role:NAME or *, not '" + shown(subject) + "'.";
        }
        if (!ADDRESS.matcher(address).matches()) {
            return addressFault();
        }
        if (namespace.nameFault() != null || (kind == Resource.Kind.NAMESPACE && isPrefix)) {
            return "A rule must specify one namespace by its full name.";
        }
        if (kind == Resource.Kind.CLUSTER && (!name.isEmpty() || isPrefix)) {
            return "A rule for the cluster must not have a resource name.";
        }
        if (name.getBytes(StandardCharsets.UTF_8).length > MAX_NAME_BYTES || !User.isPrintable(name)) {
            return "The resource name in a rule must have at most " + MAX_NAME_BYTES
                    + " bytes in UTF-8 and no control characters, not '" + shown(name) + "'.";
        }
        return name.isEmpty() && !isPrefix && kind != Resource.Kind.CLUSTER
                ? "A rule for a " + kind.word() + " requires a name or a prefix."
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

    @Override
    public int compareTo(Rule other) {
        return ORDER.compare(this, other);
    }

    /** Returns the rule as a sentence for people: {@code allow user:billing READ on topic orders-*}. */
    @Override
    public String toString() {
        RuleMarker marker = RuleMarker.of(this);
        if (marker != null) {
            return marker + " marker: " + RuleMarker.unmarked(this);
        }
        return effect.name().toLowerCase(Locale.ROOT) + " " + subject + " " + operation + " on "
                + (kind == Resource.Kind.CLUSTER ? "the cluster" : kind.word() + " " + name + (isPrefix ? "*" : ""))
                + (namespace.isDefault() || kind == Resource.Kind.NAMESPACE ? "" : " in namespace " + namespace)
                + (address.equals(ANY) ? "" : " from " + address);
    }
}
