package io.millrace.schemas.state;

import io.millrace.broker.manage.JsonFields;
import io.millrace.error.FaultException;
import io.millrace.schemas.format.SchemaLimits;
import io.millrace.schemas.format.SchemaType;
import io.millrace.text.Encoding;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A schema that has not been parsed. It has the same JSON fields in the REST API and in the topic. */
public record SchemaSource(SchemaType type, String text, List<SchemaReference> references) {
    public SchemaSource {
        references = List.copyOf(references);
    }

    public static SchemaSource fromJson(JsonFields json) {
        try {
            SchemaType type = json.text("schemaType", "").isEmpty()
                    ? SchemaType.AVRO
                    : SchemaType.valueOf(json.choice("schemaType", "AVRO", "PROTOBUF", "JSON"));
            List<SchemaReference> references = json.objects("references").stream()
                    .map(one -> new SchemaReference(
                            one.text("name"), one.text("subject"), one.number("version", SchemaVersion.LATEST)))
                    .toList();
            return new SchemaSource(type, json.text("schema"), references);
        } catch (FaultException e) {
            throw RegistryException.invalidSchema(e.fault().message());
        }
    }

    /** Returns a mutable map. It omits the defaults, because old clients reject fields that they do not know. */
    public Map<String, @Nullable Object> toJson() {
        Map<String, @Nullable Object> json = new HashMap<>();
        json.put("schema", text);
        if (type != SchemaType.AVRO) {
            json.put("schemaType", type.name());
        }
        if (!references.isEmpty()) {
            json.put(
                    "references",
                    references.stream()
                            .map(one -> Map.of("name", one.name(), "subject", one.subject(), "version", one.version()))
                            .toList());
        }
        return json;
    }

    /** Checks the size and the encoding, removes a byte order mark, and converts all line ends to LF. */
    SchemaSource cleaned() {
        String clean = Encoding.withoutByteOrderMark(text).replace("\r\n", "\n").replace('\r', '\n');
        int bytes = clean.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > SchemaLimits.MAX_SCHEMA_BYTES) {
            throw RegistryError.SCHEMA_TOO_LARGE.with("The field 'schema' has " + bytes + " bytes, and the limit is "
                    + SchemaLimits.MAX_SCHEMA_BYTES + ". Move some types to referenced schemas.");
        }
        if (clean.indexOf('\0') >= 0 || clean.startsWith("\u00EF\u00BB\u00BF")) {
            throw RegistryException.invalidSchema(
                    "The text was read with the wrong encoding. Its file is in UTF-16, or has a"
                            + " byte order mark. Save it as plain UTF-8.");
        }
        return new SchemaSource(type, clean, references);
    }
}
