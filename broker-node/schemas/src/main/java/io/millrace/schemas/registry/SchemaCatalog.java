package io.millrace.schemas.registry;

import com.google.common.base.Suppliers;
import com.google.common.collect.Iterables;
import com.google.common.collect.Streams;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.SchemasTopic;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.schemas.format.ParsedSchema;
import io.millrace.schemas.state.Compatibility;
import io.millrace.schemas.state.Mode;
import io.millrace.schemas.state.RegistryError;
import io.millrace.schemas.state.RegistryState;
import io.millrace.schemas.state.SchemaReference;
import io.millrace.schemas.state.SchemaResolver;
import io.millrace.schemas.state.SchemaSource;
import io.millrace.schemas.state.SchemaVersion;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a caller may read of one state of its namespace's registry. A null subject selects the global setting. The
 * methods do no I/O, and fail with a {@link RegistryException} or with NOT_AUTHORIZED. Thread safe.
 */
public final class SchemaCatalog {
    private final Caller caller;
    private final RegistryState state;
    private final Supplier<SchemaResolver> resolvers;
    private final ParsedSchemas cache;
    private final @Nullable Topic topic;
    private final Supplier<Set<SchemaVersion>> referenced = Suppliers.memoize(this::findReferenced);

    SchemaCatalog(
            Caller caller,
            RegistryState state,
            Supplier<SchemaResolver> resolvers,
            ParsedSchemas cache,
            @Nullable Topic topic) {
        this.cache = cache;
        this.caller = caller;
        this.state = state;
        this.resolvers = resolvers;
        this.topic = topic;
    }

    /** Returns the topic whose ACLs apply to a subject. */
    static Resource resource(@Nullable String subject) {
        if (subject == null) {
            return Resource.topic(SchemasTopic.NAME);
        }
        boolean hasSuffix = subject.endsWith("-key") || subject.endsWith("-value");
        int end = hasSuffix ? subject.lastIndexOf('-') : 0;
        return Resource.topic(end > 0 ? subject.substring(0, end) : subject);
    }

    /** Returns the versions of all visible subjects, ordered by subject and version. */
    public Stream<SchemaVersion> all(boolean includeDeleted) {
        return state.all(includeDeleted).filter(this::isVisible);
    }

    public List<String> subjects(boolean includeDeleted) {
        return all(includeDeleted).map(SchemaVersion::subject).distinct().toList();
    }

    public List<SchemaVersion> versions(String subject, boolean includeDeleted) {
        requireVisible(subject);
        return state.versions(subject, includeDeleted);
    }

    public SchemaVersion version(String subject, int version, boolean includeDeleted) {
        requireReadable(subject, version);
        return state.version(subject, version, includeDeleted);
    }

    public List<SchemaVersion> referencedBy(String subject, int version) {
        return state.referrers(subject, Set.of(version(subject, version, true).version()), false)
                .filter(this::isVisible)
                .toList();
    }

    /** Returns whether the ID exists. Unlike a check of permissions, this is cheap enough for an event loop. */
    public boolean exists(int id) {
        return state.withId(id).iterator().hasNext();
    }

    /** Returns whether the ID exists, and the caller may read it. */
    public boolean has(int id) {
        return Iterables.any(state.withId(id), this::isVisible) || Iterables.any(state.withId(id), this::isReadable);
    }

    public List<SchemaVersion> versionsOf(int id, boolean includeDeleted) {
        return Streams.stream(withId(id))
                .filter(version -> (includeDeleted || !version.isDeleted()) && isReadable(version))
                .toList();
    }

    public SchemaSource source(int id) {
        return withId(id).iterator().next().source();
    }

    public ParsedSchema parsed(int id) {
        return resolvers.get().parse(source(id));
    }

    /** As {@link #parsed}, but returns null if the schema is not in the cache. Does not block. */
    public @Nullable ParsedSchema cached(int id) {
        return cache.find(resolvers.get().input(source(id)));
    }

    /** Estimates the memory of a parsed schema. It is also a measure of the work to parse it. */
    public long parsedBytes(int id) {
        return ParsedSchemas.weigh(resolvers.get().input(source(id)));
    }

    /** Returns the metadata and the rule set that another registry has stored with a schema. Clients apply them. */
    public Map<String, @Nullable Object> dataContract(int id) {
        return state.dataContract(withId(id).iterator().next());
    }

    private Iterable<SchemaVersion> withId(int id) {
        Iterable<SchemaVersion> versions = state.withId(id);
        if (!exists(id)) {
            throw RegistryError.SCHEMA_NOT_FOUND.with("Schema " + id + " not found.");
        }
        if (!has(id)) {
            caller.reportRefusal(
                    Operation.DESCRIBE, resource(versions.iterator().next().subject()));
            throw Faults.failed(
                    ErrorCode.NOT_AUTHORIZED,
                    "schema/" + id,
                    "Reading schema " + id + " requires the DESCRIBE permission on the topic of one of its subjects.");
        }
        return versions;
    }

    /** Returns the version of a subject that has a schema. */
    public SchemaVersion find(String subject, SchemaSource source, boolean normalize, boolean includeDeleted) {
        List<SchemaVersion> versions = versions(subject, includeDeleted);
        return resolvers
                .get()
                .match(prepare(source, normalize || state.normalizes(subject)), versions)
                .orElseThrow(
                        () -> RegistryError.SCHEMA_NOT_FOUND.with("Schema not found in subject '" + subject + "'."));
    }

    /** Returns the reasons why a registration of the schema would be refused as incompatible. */
    public List<String> check(String subject, SchemaSource source) {
        requireVisible(subject);
        return resolvers.get().incompatibilities(prepare(source, state.normalizes(subject)), subject);
    }

    /** Returns the incompatibilities with one version, in the directions of the subject's level. */
    public List<String> check(String subject, int version, SchemaSource source) {
        if (version == SchemaVersion.LATEST && state.history(subject, false).isEmpty()) {
            return check(subject, source); // Build tools check the first schema of a subject in this way.
        }
        SchemaVersion earlier = version(subject, version, false);
        return resolvers.get().incompatibilities(prepare(source, false), earlier);
    }

    private SchemaResolver.Candidate prepare(SchemaSource source, boolean normalize) {
        requireReferences(source);
        return resolvers.get().prepare(source, normalize);
    }

    public Compatibility compatibility(@Nullable String subject) {
        return ownCompatibility(subject).orElseGet(() -> state.compatibility(null));
    }

    public Optional<Compatibility> ownCompatibility(@Nullable String subject) {
        requireVisible(subject);
        return state.ownCompatibility(subject);
    }

    /** Returns the setting {@code normalize}, which applies to each registration and lookup. */
    public Optional<Boolean> ownNormalize(@Nullable String subject) {
        requireVisible(subject);
        return state.ownNormalize(subject);
    }

    public Mode mode(@Nullable String subject) {
        requireVisible(subject);
        return readOnlyReason() == null ? state.mode(subject) : Mode.READONLY;
    }

    public boolean hasOwnMode(String subject) {
        requireVisible(subject);
        return state.ownMode(subject).isPresent();
    }

    /** Returns why the registry does not write to its topic, or null if it does. */
    public @Nullable String readOnlyReason() {
        return RegistryWriter.readOnlyReason(topic);
    }

    public long skippedRecords() {
        return state.skippedRecords();
    }

    /** Without this check, a caller could read any schema by referencing it. */
    void requireReferences(SchemaSource source) {
        source.references().forEach(reference -> requireReadable(reference.subject(), reference.version()));
    }

    private void requireReadable(String subject, int number) {
        SchemaVersion version = state.find(subject, number);
        if (version == null || !isReadable(version)) {
            requireVisible(subject);
        }
    }

    private void requireVisible(@Nullable String subject) {
        if (subject != null) {
            caller.require(Operation.DESCRIBE, resource(subject));
        }
    }

    private boolean isVisible(SchemaVersion version) {
        return caller.may(Operation.DESCRIBE, resource(version.subject()));
    }

    private boolean isReadable(SchemaVersion version) {
        return isVisible(version) || referenced.get().contains(version);
    }

    /** Returns the direct and indirect references of all visible versions. */
    private Set<SchemaVersion> findReferenced() {
        Set<SchemaVersion> found = new HashSet<>();
        Deque<SchemaVersion> open = state.all(true)
                .filter(version -> !version.source().references().isEmpty() && isVisible(version))
                .collect(Collectors.toCollection(ArrayDeque::new));
        while (!open.isEmpty()) {
            for (SchemaReference reference : open.remove().source().references()) {
                SchemaVersion target = state.find(reference.subject(), reference.version());
                if (target != null && found.add(target)) {
                    open.add(target);
                }
            }
        }
        return found;
    }
}
