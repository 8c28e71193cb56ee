package io.millrace.schemas.rest;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.millrace.broker.http.HttpRoutes;
import io.millrace.broker.manage.JsonFields;
import io.millrace.schemas.registry.SchemaCatalog;
import io.millrace.schemas.registry.SchemaRegistry;
import io.millrace.schemas.state.RegistryChanges;
import io.millrace.schemas.state.SchemaSource;
import io.millrace.schemas.state.SchemaVersion;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The paths for schemas, subjects and compatibility checks. An endpoint returns a JSON value, or the bytes of a text. */
record SchemaEndpoints(SchemaRegistry registry) {
    void addTo(HttpRoutes<Function<RegistryRequest, Object>> routes) {
        routes.add("GET", "schemas", this::schemas);
        routes.add("GET", "schemas/types", request -> List.of("JSON", "PROTOBUF", "AVRO"));
        routes.add("GET", "schemas/ids/:id", this::schema);
        routes.add("GET", "schemas/ids/:id/schema", request -> text(schema(request)));
        routes.add(
                "GET",
                "schemas/ids/:id/subjects",
                request ->
                        request.page(uses(request).map(SchemaVersion::subject).distinct()));
        routes.add(
                "GET",
                "schemas/ids/:id/versions",
                request -> request.page(
                        uses(request).map(use -> Map.of("subject", use.subject(), "version", use.version()))));
        routes.add("GET", "subjects", this::subjects);
        routes.add("POST", "subjects/:subject", this::find);
        routes.add("DELETE", "subjects/:subject", this::deleteSubject);
        routes.add("GET", "subjects/:subject/versions", this::versions);
        routes.add("POST", "subjects/:subject/versions", this::register);
        routes.add("GET", "subjects/:subject/versions/:version", this::version);
        routes.add("DELETE", "subjects/:subject/versions/:version", this::deleteVersion);
        routes.add("GET", "subjects/:subject/versions/:version/schema", request -> text(version(request)));
        routes.add("GET", "subjects/:subject/versions/:version/referencedby", this::referencedBy);
        routes.add("POST", "compatibility/subjects/:subject/versions", this::check);
        routes.add("POST", "compatibility/subjects/:subject/versions/:version", this::check);
    }

    private SchemaCatalog read(RegistryRequest request) {
        return registry.read(request.caller());
    }

    private Object schemas(RegistryRequest request) {
        SchemaCatalog catalog = read(request);
        String prefix = prefix(request);
        Stream<SchemaVersion> versions =
                catalog.all(request.flag("deleted")).filter(one -> one.subject().startsWith(prefix));
        if (request.flag("latestOnly")) {
            Map<String, SchemaVersion> latest = new LinkedHashMap<>();
            versions.forEach(one -> latest.put(one.subject(), one));
            versions = latest.values().stream();
        }
        return Lists.transform(request.page(versions), SchemaVersion::toJson);
    }

    /** Tools send {@code :*:} to select all contexts. */
    private static String prefix(RegistryRequest request) {
        return request.query().text("subjectPrefix", "").replaceFirst("^:[*.]:", "");
    }

    private Map<String, @Nullable Object> schema(RegistryRequest request) {
        int id = request.id();
        SchemaCatalog cached = registry.cached(request.caller());
        SchemaCatalog catalog = cached.has(id) ? cached : read(request);
        return formatted(request, catalog, id, catalog.source(id).toJson());
    }

    private Stream<SchemaVersion> uses(RegistryRequest request) {
        return read(request).versionsOf(request.id(), request.flag("deleted")).stream();
    }

    private Object subjects(RegistryRequest request) {
        SchemaCatalog catalog = read(request);
        String prefix = prefix(request);
        Set<String> omitted = request.flag("deletedOnly") ? new HashSet<>(catalog.subjects(false)) : Set.of();
        return request.page(catalog.subjects(request.flag("deleted") || request.flag("deletedOnly")).stream()
                .filter(subject -> subject.startsWith(prefix) && !omitted.contains(subject)));
    }

    private Object versions(RegistryRequest request) {
        boolean deletedOnly = request.flag("deletedOnly");
        return request.page(read(request).versions(request.subject(), deletedOnly || request.flag("deleted")).stream()
                .filter(one -> one.isDeleted() || !deletedOnly)
                .map(SchemaVersion::version));
    }

    private Map<String, @Nullable Object> version(RegistryRequest request) {
        SchemaCatalog catalog = read(request);
        SchemaVersion found = catalog.version(request.subject(), request.version(), request.flag("deleted"));
        return formatted(request, catalog, found.id(), found.toJson());
    }

    private Object find(RegistryRequest request) {
        SchemaCatalog catalog = read(request);
        SchemaVersion found =
                catalog.find(request.subject(), request.source(), request.flag("normalize"), request.flag("deleted"));
        return formatted(request, catalog, found.id(), found.toJson());
    }

    private static Map<String, @Nullable Object> formatted(
            RegistryRequest request, SchemaCatalog catalog, int id, Map<String, @Nullable Object> json) {
        json.putAll(catalog.dataContract(id));
        if (request.query().text("format", "").equalsIgnoreCase("serialized")) {
            json.put("schema", catalog.parsed(id).serializedText());
        }
        return json;
    }

    private static ByteString text(Map<String, @Nullable Object> json) {
        return ByteString.copyFromUtf8(new JsonFields(json).text("schema"));
    }

    private Object referencedBy(RegistryRequest request) {
        List<SchemaVersion> referrers = read(request).referencedBy(request.subject(), request.version());
        return request.page(referrers.stream().map(SchemaVersion::id).distinct().sorted());
    }

    private Object register(RegistryRequest request) {
        JsonFields json = request.json();
        var registration = new RegistryChanges.Registration(
                request.subject(),
                SchemaSource.fromJson(json),
                request.flag("normalize"),
                json.number("id", 0),
                json.number("version", 0));
        SchemaVersion stored = registry.register(request.caller(), registration).version();
        // Old Java clients reject any other field than the ID.
        return request.acceptsNewFields()
                ? Map.of("id", stored.id(), "version", stored.version())
                : Map.of("id", stored.id());
    }

    private Object deleteSubject(RegistryRequest request) {
        return registry.deleteSubject(request.caller(), request.subject(), request.flag("permanent"));
    }

    private Object deleteVersion(RegistryRequest request) {
        return registry.deleteVersion(
                request.caller(), request.subject(), request.version(), request.flag("permanent"));
    }

    private Object check(RegistryRequest request) {
        List<String> reasons = request.path().has("version")
                ? read(request).check(request.subject(), request.version(), request.source())
                : read(request).check(request.subject(), request.source());
        return request.flag("verbose")
                ? Map.of("is_compatible", reasons.isEmpty(), "messages", reasons)
                : Map.of("is_compatible", reasons.isEmpty());
    }
}
