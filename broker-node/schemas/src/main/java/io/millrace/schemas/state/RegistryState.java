package io.millrace.schemas.state;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.millrace.broker.manage.JsonValues;
import io.millrace.schemas.format.SchemaType;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The versions and settings of a namespace after some records. A null subject selects the global setting. Immutable. */
public final class RegistryState {
    public static final RegistryState EMPTY = new StateBuilder().build();

    /** The maximum length of a list of problems. */
    public static final int MAX_PROBLEMS = 100;

    /** The name of a setting, in the REST API and in the topic. */
    public static final String NORMALIZE = "normalize";

    private static final SchemaSource NO_SOURCE = new SchemaSource(SchemaType.AVRO, "", List.of());

    final StateBuilder content;

    RegistryState(StateBuilder content) {
        this.content = content;
    }

    public StateBuilder toBuilder() {
        return new StateBuilder(content);
    }

    RegistryState after(List<RegistryRecord> records) {
        StateBuilder next = toBuilder();
        records.forEach(record -> next.apply(-1, record));
        return next.build();
    }

    /** Returns whether the records would change no version and no setting, and would not store the first epoch. */
    public boolean reflects(List<RegistryRecord> records) {
        StateBuilder next = after(records).content;
        return next.entries.equals(content.entries) && (content.idEpoch >= 0 || next.idEpoch < 0);
    }

    /** Returns the versions of all subjects, ordered by subject and version. */
    public Stream<SchemaVersion> all(boolean includeDeleted) {
        return versionsIn(content.entries.values(), includeDeleted);
    }

    /** Returns the versions in ascending order, or an empty list if the subject does not exist. */
    public List<SchemaVersion> history(String subject, boolean includeDeleted) {
        return versionsIn(content.versions(subject), includeDeleted).toList();
    }

    private static Stream<SchemaVersion> versionsIn(Collection<StateBuilder.Stored> entries, boolean includeDeleted) {
        return entries.stream().mapMulti((entry, versions) -> {
            if (entry.value() instanceof SchemaVersion version && (includeDeleted || !version.isDeleted())) {
                versions.accept(version);
            }
        });
    }

    /** Returns the versions in ascending order, or fails with SUBJECT_NOT_FOUND. */
    public List<SchemaVersion> versions(String subject, boolean includeDeleted) {
        List<SchemaVersion> versions = history(subject, includeDeleted);
        if (versions.isEmpty()) {
            throw RegistryError.SUBJECT_NOT_FOUND.with("Subject '" + subject + "' not found.");
        }
        return versions;
    }

    public SchemaVersion version(String subject, int number, boolean includeDeleted) {
        return Lists.reverse(versions(subject, includeDeleted)).stream()
                .filter(version -> number == SchemaVersion.LATEST || version.version() == number)
                .findFirst()
                .orElseThrow(() -> RegistryError.VERSION_NOT_FOUND.with("Version " + number + " not found."));
    }

    /** Returns a version even if it is soft-deleted, or null if it does not exist. */
    public @Nullable SchemaVersion find(String subject, int number) {
        return value(RecordKey.of(subject, number), SchemaVersion.class).orElse(null);
    }

    /** Returns all versions with an ID, including the soft-deleted ones. */
    public Iterable<SchemaVersion> withId(int id) {
        NavigableSet<SchemaVersion> tail = content.byId.tailSet(bound(id, "", 0), true);
        return Iterables.unmodifiableIterable(id == Integer.MAX_VALUE ? tail : tail.headSet(bound(id + 1, "", 0)));
    }

    /** Returns whether a version of the subject has the ID, and is not deleted. */
    public boolean isRegistered(String subject, int id) {
        return Iterables.any(
                content.byId.subSet(bound(id, subject, 0), true, bound(id, subject, Integer.MAX_VALUE), true),
                version -> !version.isDeleted());
    }

    private static SchemaVersion bound(int id, String subject, int version) {
        return new SchemaVersion(subject, version, id, NO_SOURCE, false);
    }

    /** Returns the versions that directly reference one of some versions of a subject. */
    public Stream<SchemaVersion> referrers(String subject, Set<Integer> numbers, boolean includeDeleted) {
        return all(includeDeleted)
                .filter(version -> version.source().references().stream()
                        .anyMatch(reference ->
                                reference.subject().equals(subject) && numbers.contains(reference.version())));
    }

    public Optional<Compatibility> ownCompatibility(@Nullable String subject) {
        return value(RecordKey.of(RecordKey.Type.CONFIG, subject), Compatibility.class);
    }

    public Compatibility compatibility(@Nullable String subject) {
        return ownCompatibility(subject).or(() -> ownCompatibility(null)).orElse(Compatibility.BACKWARD);
    }

    public Optional<Boolean> ownNormalize(@Nullable String subject) {
        return unknownFields(RecordKey.of(RecordKey.Type.CONFIG, subject)).get(NORMALIZE) instanceof Boolean value
                ? Optional.of(value)
                : Optional.empty();
    }

    /** Returns whether the schemas of a subject are normalized even if a request does not say so. */
    public boolean normalizes(String subject) {
        return ownNormalize(subject).or(() -> ownNormalize(null)).orElse(false);
    }

    public boolean isEmpty() {
        return content.entries.isEmpty() && content.skipped == 0 && !hasUsedIds();
    }

    /** Returns whether this registry or another one has ever assigned an ID in the topic. */
    public boolean hasUsedIds() {
        return content.highestId > 0;
    }

    public Optional<Mode> ownMode(@Nullable String subject) {
        return value(RecordKey.of(RecordKey.Type.MODE, subject), Mode.class);
    }

    public Mode mode(@Nullable String subject) {
        Mode global = ownMode(null).orElse(Mode.READWRITE);
        return global == Mode.READONLY_OVERRIDE ? global : ownMode(subject).orElse(global);
    }

    private <T> Optional<T> value(RecordKey key, Class<T> type) {
        return Optional.ofNullable(content.entries.get(key))
                .map(StateBuilder.Stored::value)
                .map(type::cast);
    }

    /** Returns the additional fields that another registry has stored with a version, as a mutable map. */
    Map<String, @Nullable Object> unknownFields(SchemaVersion version) {
        return unknownFields(RecordKey.of(version));
    }

    /** Returns the metadata and the rule set that another registry has stored with a version. They belong to its ID. */
    public Map<String, @Nullable Object> dataContract(SchemaVersion version) {
        Map<String, @Nullable Object> fields = unknownFields(version);
        fields.keySet().retainAll(Set.of("metadata", "ruleSet"));
        fields.values().removeIf(Objects::isNull);
        return fields;
    }

    Map<String, @Nullable Object> unknownFields(RecordKey key) {
        StateBuilder.Stored entry = content.entries.get(key);
        return JsonValues.parseObject(entry == null ? "{}" : entry.unknownFields());
    }

    public long skippedRecords() {
        return content.skipped;
    }

    public long heapBytes() {
        return content.heapBytes();
    }
}
