package io.millrace.schemas.rest;

import com.google.common.primitives.Ints;
import io.millrace.broker.access.Caller;
import io.millrace.broker.manage.JsonFields;
import io.millrace.broker.manage.JsonValues;
import io.millrace.schemas.state.RegistryError;
import io.millrace.schemas.state.SchemaSource;
import io.millrace.schemas.state.SchemaVersion;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** An authenticated request. Unknown fields and parameters are ignored. */
record RegistryRequest(Caller caller, JsonFields path, JsonFields query, byte[] body, boolean acceptsNewFields) {
    String subject() {
        return path.text("subject");
    }

    /** Returns the subject of a setting, or null for the global one. */
    @Nullable
    String scope() {
        return path.has("subject") ? subject() : null;
    }

    int version() {
        String text = path.text("version");
        Integer number = Ints.tryParse(text.equalsIgnoreCase("latest") ? "-1" : text);
        if (number == null || (number <= 0 && number != SchemaVersion.LATEST)) {
            throw RegistryError.INVALID_VERSION.with("The specified version '" + text
                    + "' is not a valid version id. Use a positive number, or 'latest'.");
        }
        return number;
    }

    int id() {
        Integer id = Ints.tryParse(path.text("id"));
        if (id == null) {
            throw RegistryError.SCHEMA_NOT_FOUND.with(
                    "Schema " + path.text("id") + " not found. An ID is a 32-bit number.");
        }
        return id;
    }

    boolean flag(String name) {
        return query.flag(name, false);
    }

    /** Returns the body. Rule sets are refused instead of ignored, because they can demand encryption. */
    JsonFields json() {
        JsonFields json = new JsonFields(JsonValues.parseObject(body));
        for (String field : List.of("ruleSet", "defaultRuleSet", "overrideRuleSet")) {
            if (json.table(field).values().stream()
                    .anyMatch(rules -> rules instanceof List<?> list && !list.isEmpty())) {
                throw RegistryError.INVALID_SCHEMA.with(
                        "Rule sets are not supported. Remove the field '" + field + "'.");
            }
        }
        return json;
    }

    SchemaSource source() {
        return SchemaSource.fromJson(json());
    }

    /** Returns the items that the parameters {@code offset} and {@code limit} select. */
    <T> List<T> page(Stream<T> items) {
        int limit = query.number("limit", -1);
        return items.skip(Math.max(0, query.number("offset", 0)))
                .limit(limit <= 0 ? Integer.MAX_VALUE : limit)
                .toList();
    }
}
