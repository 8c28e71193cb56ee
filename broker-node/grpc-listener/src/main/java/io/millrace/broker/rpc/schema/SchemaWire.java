package io.millrace.broker.rpc.schema;

import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.schemas.format.SchemaType;
import io.millrace.schemas.registry.SchemaRegistry;
import io.millrace.schemas.state.RegistryError;
import io.millrace.schemas.state.SchemaReference;
import io.millrace.schemas.state.SchemaSource;
import io.millrace.schemas.state.SchemaVersion;
import io.millrace.v1.AdoptSchemasResponse;
import io.millrace.v1.RegisterSchemaResponse;
import io.millrace.v1.SchemaImport;
import io.millrace.v1.SubjectVersion;

/** Converts between the registry's types and their messages. */
final class SchemaWire {
    private SchemaWire() {}

    static SchemaSource decode(io.millrace.v1.SchemaSource message) {
        return new SchemaSource(
                type(message.getType()),
                message.getText(),
                message.getReferencesList().stream()
                        .map(each -> new SchemaReference(each.getName(), each.getSubject(), each.getVersion()))
                        .toList());
    }

    private static SchemaType type(String name) {
        try {
            return SchemaType.valueOf(name);
        } catch (IllegalArgumentException e) {
            throw Faults.failed(ErrorCode.INVALID_SCHEMA, "", "The schema type must be AVRO, PROTOBUF or JSON.", e);
        }
    }

    static io.millrace.v1.SchemaSource encode(SchemaSource source) {
        var message = io.millrace.v1.SchemaSource.newBuilder()
                .setType(source.type().name())
                .setText(source.text());
        for (SchemaReference reference : source.references()) {
            message.addReferences(SchemaImport.newBuilder()
                    .setName(reference.name())
                    .setSubject(reference.subject())
                    .setVersion(reference.version()));
        }
        return message.build();
    }

    static SubjectVersion encode(SchemaVersion version) {
        return SubjectVersion.newBuilder()
                .setSubject(version.subject())
                .setVersion(version.version())
                .build();
    }

    static RegisterSchemaResponse encode(SchemaRegistry.Registered result) {
        return RegisterSchemaResponse.newBuilder()
                .setId(result.version().id())
                .setVersion(result.version().version())
                .setCreated(result.isNew())
                .build();
    }

    static AdoptSchemasResponse encode(SchemaRegistry.Adoption result) {
        return AdoptSchemasResponse.newBuilder()
                .setSubjects(result.subjects())
                .setVersions(result.versions())
                .addAllProblems(result.problems())
                .setProblemCount(result.problemCount())
                .setAlreadyOwned(result.wasOwned())
                .build();
    }

    static ErrorCode code(RegistryError error) {
        return switch (error) {
            case SUBJECT_NOT_FOUND, VERSION_NOT_FOUND, SCHEMA_NOT_FOUND, SUBJECT_SOFT_DELETED, VERSION_SOFT_DELETED ->
                ErrorCode.UNKNOWN_SCHEMA;
            case INVALID_SCHEMA, SCHEMA_TOO_LARGE -> ErrorCode.INVALID_SCHEMA;
            case INCOMPATIBLE -> ErrorCode.INCOMPATIBLE_SCHEMA;
            default -> ErrorCode.INVALID_REQUEST;
        };
    }
}
