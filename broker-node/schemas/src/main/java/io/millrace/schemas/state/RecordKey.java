package io.millrace.schemas.state;

import com.google.common.base.Strings;
import com.google.protobuf.ByteString;
import io.millrace.broker.manage.JsonFields;
import io.millrace.broker.manage.JsonValues;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

/**
 * The meaning of a record's key. Registries order and space its fields differently, so it can have several encodings.
 *
 * @param subject empty for a global setting
 * @param version 0 unless the record has a schema
 */
record RecordKey(Type type, String subject, int version) implements Comparable<RecordKey> {
    /** Other registries ignore this record. It keeps the highest ID after the deletion of its schema. */
    static final RecordKey HIGHEST_ID = of(Type.NOOP, "__millrace_highest_id");

    private static final Comparator<RecordKey> ORDER = Comparator.comparing(RecordKey::type)
            .thenComparing(RecordKey::subject)
            .thenComparingInt(RecordKey::version);

    enum Type {
        SCHEMA,
        CONFIG,
        MODE,
        DELETE_SUBJECT,
        NOOP
    }

    static RecordKey of(Type type, @Nullable String subject) {
        return new RecordKey(type, Strings.nullToEmpty(subject), 0);
    }

    static RecordKey of(SchemaVersion version) {
        return of(version.subject(), version.version());
    }

    static RecordKey of(String subject, int version) {
        return new RecordKey(Type.SCHEMA, subject, version);
    }

    static RecordKey parse(ByteString key) {
        JsonFields json = new JsonFields(JsonValues.parseObject(key.toByteArray()));
        Type type = RegistryError.NOT_PERMITTED.parse(Type.values(), "key type", json.text("keytype"));
        String subject = json.text("subject", "");
        requireNoContext(subject);
        return type == Type.SCHEMA ? of(subject, json.number("version", 0)) : of(type, subject);
    }

    /** Each context has its own IDs, which would be confused with those of the default context. */
    static void requireNoContext(String subject) {
        if (subject.startsWith(":.")) {
            throw RegistryError.INVALID_SUBJECT.with(
                    "Subject '" + subject + "' is in a context. Contexts are not supported; use a namespace.");
        }
    }

    /** Returns a record whose key has the same bytes as in Confluent's registry. */
    RegistryRecord with(Object value) {
        String key = "{\"keytype\":\"" + type + "\",\"subject\":" + JsonValues.print(Strings.emptyToNull(subject))
                + (type == Type.SCHEMA ? ",\"version\":" + version + ",\"magic\":1}" : ",\"magic\":0}");
        return new RegistryRecord(ByteString.copyFromUtf8(key), JsonValues.print(value, Integer.MAX_VALUE));
    }

    @Override
    public int compareTo(RecordKey other) {
        return ORDER.compare(this, other);
    }
}
