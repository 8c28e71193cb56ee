package io.millrace.client;

import io.millrace.protocol.Faults;
import io.millrace.v1.AdoptSchemasResponse;
import io.millrace.v1.DescribeSchemaResponse;
import io.millrace.v1.EncodedValue;
import io.millrace.v1.SchemaImport;
import io.millrace.v1.SchemaSource;
import io.millrace.v1.SubjectSummary;
import java.util.List;

/** Converts between the types of {@link Schemas} and their messages. */
final class SchemaWire {
    private SchemaWire() {}

    static SchemaSource encode(Schemas.Source source) {
        SchemaSource.Builder message =
                SchemaSource.newBuilder().setType(source.type().name()).setText(source.text());
        for (Schemas.Reference reference : source.references()) {
            message.addReferences(SchemaImport.newBuilder()
                    .setName(reference.name())
                    .setSubject(reference.subject())
                    .setVersion(reference.version()));
        }
        return message.build();
    }

    private static Schemas.Source decode(SchemaSource message) {
        return new Schemas.Source(
                Schemas.Type.valueOf(message.getType()),
                message.getText(),
                message.getReferencesList().stream()
                        .map(each -> new Schemas.Reference(each.getName(), each.getSubject(), each.getVersion()))
                        .toList());
    }

    static Schemas.Subject decode(SubjectSummary message) {
        return new Schemas.Subject(
                message.getSubject(),
                Schemas.Type.valueOf(message.getType()),
                message.getVersion(),
                message.getId(),
                message.getVersionCount(),
                message.getCompatibility());
    }

    static Schemas.Version decode(DescribeSchemaResponse message) {
        return new Schemas.Version(
                message.getSubject(),
                message.getVersion(),
                message.getId(),
                message.getDeleted(),
                List.copyOf(message.getVersionsList()),
                decode(message.getSchema()));
    }

    static Schemas.Adoption decode(AdoptSchemasResponse message) {
        return new Schemas.Adoption(
                message.getSubjects(),
                message.getVersions(),
                message.getProblemCount(),
                List.copyOf(message.getProblemsList()),
                message.getAlreadyOwned());
    }

    static Schemas.Encoded decode(EncodedValue message) {
        if (!message.getWarning().isEmpty()) {
            return new Schemas.Encoded(null, "The value is ambiguous. " + message.getWarning());
        }
        return new Schemas.Encoded(
                message.hasEncoded() ? message.getEncoded().toByteArray() : null, message.getError());
    }

    /** An older broker ignores the request for the exact form, and its result would have another meaning. */
    static void requireForm(boolean isExactRequested, boolean isExact) {
        if (isExactRequested && !isExact) {
            throw Failures.of(Faults.olderBroker("", "use the exact form"));
        }
    }
}
