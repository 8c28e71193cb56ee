package io.millrace.broker.rpc.schema;

import io.millrace.protocol.Faults;
import io.millrace.schemas.registry.SchemaCatalog;
import io.millrace.schemas.state.SchemaSource;
import io.millrace.schemas.state.SchemaVersion;
import io.millrace.v1.CheckSchemaRequest;
import io.millrace.v1.CheckSchemaResponse;
import io.millrace.v1.DescribeSchemaRequest;
import io.millrace.v1.DescribeSchemaResponse;
import io.millrace.v1.ListSubjectsRequest;
import io.millrace.v1.ListSubjectsResponse;
import io.millrace.v1.SubjectSummary;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** Answers the requests that only read the registry. */
record SchemaQueries(SchemaCatalog catalog) {
    private static final int MAX_ITEMS = 1000;

    ListSubjectsResponse list(ListSubjectsRequest request) {
        int limit = request.getLimit() <= 0 ? MAX_ITEMS : Math.min(MAX_ITEMS, request.getLimit());
        String part = request.getContains().toLowerCase(Locale.ROOT);
        List<String> subjects = catalog.subjects(false).stream()
                .filter(subject -> subject.compareTo(request.getAfter()) > 0)
                .filter(subject -> subject.toLowerCase(Locale.ROOT).contains(part))
                .limit(limit + 1L)
                .toList();
        String readOnlyReason = catalog.readOnlyReason();
        return ListSubjectsResponse.newBuilder()
                .addAllSubjects(
                        subjects.stream().limit(limit).map(this::summary).toList())
                .setMore(subjects.size() > limit)
                .setReadOnlyReason(readOnlyReason == null ? "" : readOnlyReason)
                .setSkippedRecords(catalog.skippedRecords())
                .build();
    }

    private SubjectSummary summary(String subject) {
        List<SchemaVersion> versions = catalog.versions(subject, false);
        SchemaVersion latest = versions.get(versions.size() - 1);
        return SubjectSummary.newBuilder()
                .setSubject(subject)
                .setType(latest.source().type().name())
                .setVersion(latest.version())
                .setId(latest.id())
                .setVersionCount(versions.size())
                .setCompatibility(catalog.compatibility(subject).name())
                .build();
    }

    DescribeSchemaResponse describe(DescribeSchemaRequest request) {
        int version = request.getVersion() == 0 ? SchemaVersion.LATEST : request.getVersion();
        return switch (request.getTargetCase()) {
            case SUBJECT -> describeVersion(catalog.version(request.getSubject(), version, false));
            case ID -> describeId(request.getId());
            case TARGET_NOT_SET -> throw Faults.invalid("", "The request must have a subject or a schema ID.");
        };
    }

    private DescribeSchemaResponse describeId(int id) {
        return catalog.all(true)
                .filter(version -> version.id() == id)
                .min(Comparator.comparing(SchemaVersion::isDeleted))
                .map(this::describeVersion)
                .orElseGet(() -> response(id, catalog.source(id)).build());
    }

    private DescribeSchemaResponse describeVersion(SchemaVersion version) {
        String subject = version.subject();
        return response(version.id(), version.source())
                .setSubject(subject)
                .setVersion(version.version())
                .setDeleted(version.isDeleted())
                .addAllVersions(catalog.versions(subject, true).stream()
                        .filter(each -> !each.isDeleted())
                        .map(SchemaVersion::version)
                        .toList())
                .setCompatibility(catalog.compatibility(subject).name())
                .addAllReferencedBy(catalog.referencedBy(subject, version.version()).stream()
                        .limit(MAX_ITEMS)
                        .map(SchemaWire::encode)
                        .toList())
                .build();
    }

    private static DescribeSchemaResponse.Builder response(int id, SchemaSource source) {
        return DescribeSchemaResponse.newBuilder().setId(id).setSchema(SchemaWire.encode(source));
    }

    CheckSchemaResponse check(CheckSchemaRequest request) {
        return CheckSchemaResponse.newBuilder()
                .addAllIncompatibilities(catalog.check(request.getSubject(), SchemaWire.decode(request.getSchema())))
                .build();
    }
}
