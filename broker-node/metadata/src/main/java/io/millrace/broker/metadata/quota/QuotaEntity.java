package io.millrace.broker.metadata.quota;

import io.millrace.broker.name.Namespace;
import java.util.Locale;

/** A namespace or user to which quotas apply. */
public record QuotaEntity(Type type, String name) {
    /** The name whose limits apply to each entity without its own. */
    public static final String DEFAULT = "*";

    /** The user of clients without a login, as in Kafka. */
    private static final String ANONYMOUS = "ANONYMOUS";

    /** The names are those in the {@code .proto} files. */
    public enum Type {
        NAMESPACE,
        USER;

        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public static QuotaEntity of(Namespace namespace) {
        return new QuotaEntity(Type.NAMESPACE, namespace.name());
    }

    /** @param name empty for a client without a login */
    public static QuotaEntity ofUser(String name) {
        return new QuotaEntity(Type.USER, name.isEmpty() ? ANONYMOUS : name);
    }

    public boolean isDefault() {
        return name.equals(DEFAULT);
    }

    public QuotaKey key(QuotaKind kind) {
        return new QuotaKey(this, kind);
    }

    /** Returns the name in faults and in the audit log. */
    public String resource() {
        return "quota/" + type.word() + "/" + name;
    }
}
