package io.millrace.broker.name;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A scope for the names of topics, groups, queues and exchanges. A value; the namespace need not exist. */
public record Namespace(String name) implements Comparable<Namespace> {
    /** Always exists. */
    public static final Namespace DEFAULT = new Namespace("default");

    private static final int MAX_LENGTH = 63;
    private static final Pattern LEGAL =
            Pattern.compile("(?!__|[/:@]|\\.\\.?$)[a-zA-Z0-9._/:@-]{1," + MAX_LENGTH + "}");

    /** Returns the namespace of a stored field, which is empty for the default one. */
    public static Namespace ofStored(String field) {
        return field.isEmpty() ? DEFAULT : new Namespace(field);
    }

    /** Returns the namespace of a virtual host. {@code /} is the default one; {@code /acme} and {@code acme} are the same. */
    public static Namespace ofVhost(String vhost) {
        return vhost.equals("/") ? DEFAULT : new Namespace(vhost.startsWith("/") ? vhost.substring(1) : vhost);
    }

    /** Returns the name as a virtual host. */
    public String vhost() {
        return isDefault() ? "/" : name;
    }

    /** Returns the value for a stored field. */
    public String stored() {
        return isDefault() ? "" : name;
    }

    public boolean isDefault() {
        return equals(DEFAULT);
    }

    /** Returns why no namespace can have this name; null: one can. */
    public @Nullable Fault nameFault() {
        return LEGAL.matcher(name).matches()
                ? null
                : Fault.of(
                        ErrorCode.INVALID_REQUEST,
                        "namespace",
                        "A namespace name must have 1 to " + MAX_LENGTH
                                + " characters from a-z A-Z 0-9 . _ - / : @ and must not be '.' or '..' or start with '__', '/', ':' or '@'.");
    }

    /**
     * Returns this namespace, if its name is valid.
     *
     * @throws io.millrace.error.FaultException INVALID_REQUEST
     */
    public Namespace checked() {
        Fault fault = nameFault();
        if (fault != null) {
            throw fault.asException();
        }
        return this;
    }

    /** Returns the fault for a namespace that does not exist, or that the caller may not use. */
    public Fault unknown() {
        return Fault.of(
                ErrorCode.UNKNOWN_NAMESPACE,
                resource(),
                "There is no namespace " + name
                        + ", or the client has no access to it. List the namespaces, or create it first.");
    }

    /** Returns the name of the namespace in faults. */
    public String resource() {
        return "namespace/" + name;
    }

    public QualifiedName qualify(String local) {
        return new QualifiedName(this, local);
    }

    @Override
    public int compareTo(Namespace other) {
        return name.compareTo(other.name);
    }

    @Override
    public String toString() {
        return name;
    }
}
