package io.millrace.schemas.state;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A version of a subject. After a soft deletion, its schema is still readable by ID. */
public record SchemaVersion(String subject, int version, int id, SchemaSource source, boolean isDeleted) {
    public static final int LATEST = -1;

    SchemaVersion deleted() {
        return new SchemaVersion(subject, version, id, source, true);
    }

    /** Returns the fields that the REST API and the topic have in common. */
    public Map<String, @Nullable Object> toJson() {
        Map<String, @Nullable Object> json = source.toJson();
        json.putAll(Map.of("subject", subject, "version", version, "id", id));
        return json;
    }

    @Override
    public String toString() {
        return "Version " + version + " of subject '" + subject + "'";
    }
}
