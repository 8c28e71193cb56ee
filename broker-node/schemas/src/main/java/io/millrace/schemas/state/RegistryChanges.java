package io.millrace.schemas.state;

import com.google.common.collect.Lists;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which records a request appends to a state. Every prefix of them leaves a valid state, so they need not be in
 * one batch. A null subject selects the global setting.
 *
 * @param maxHeapBytes the memory above which the state must not grow
 */
public record RegistryChanges(SchemaResolver resolver, long maxHeapBytes) {
    static final int MAX_ENTRIES = 100_000;
    static final long MAX_BYTES = 64 << 20;
    private static final int MAX_SUBJECT_LENGTH = 1_000;
    private static final String LEVEL = "compatibilityLevel";

    /** The result of a request, which is valid once the records directly follow those of the state. */
    public record Decision<T>(T result, List<RegistryRecord> records) {}

    /** A request for a version. The registry chooses the ID and the version number unless they are positive. */
    public record Registration(String subject, SchemaSource source, boolean normalize, int id, int version) {}

    /**
     * The current leader epoch of the topic.
     *
     * @param mayHaveLostIds returns whether IDs may have been lost since the last one was assigned in a given epoch
     */
    public record Epoch(long number, LongPredicate mayHaveLostIds, long nowMillis) {}

    private RegistryState state() {
        return resolver.state();
    }

    public Decision<SchemaVersion> register(Registration request, Epoch epoch) {
        String subject = request.subject();
        SchemaResolver.Candidate candidate =
                resolver.prepare(request.source(), request.normalize() || state().normalizes(subject));
        Optional<SchemaVersion> existing = resolver.match(
                candidate,
                state().history(subject, false).stream()
                        .filter(old -> request.id() <= 0 || old.id() == request.id())
                        .filter(old -> request.version() <= 0 || old.version() == request.version())
                        .toList());
        if (existing.isPresent()) {
            return new Decision<>(existing.get(), List.of());
        }
        requireValidName(subject);
        requireWritable(subject);
        var _ = resolver.parse(candidate.source()); // Readers will parse the stored text.
        boolean isImport = state().mode(subject) == Mode.IMPORT;
        SchemaVersion added = isImport ? imported(request, candidate) : next(request, candidate, epoch);
        List<RegistryRecord> records = new ArrayList<>();
        if (added.id() > state().content.highestId) {
            records.add(highestId(added.id(), isImport ? keptEpoch(epoch) : epoch.number()));
        }
        records.add(record(added));
        return withinLimits(added, records);
    }

    /** Stores the first epoch of an adopted topic. Without one, the registry would not notice a later restore. */
    public Decision<Long> adopt(Epoch epoch) {
        long kept = keptEpoch(epoch);
        return new Decision<>(
                kept,
                kept == state().content.idEpoch ? List.of() : List.of(highestId(state().content.highestId, kept)));
    }

    /** Returns the epoch to store without an assignment. The old one stays while IDs still have to be skipped. */
    private long keptEpoch(Epoch epoch) {
        long stored = state().content.idEpoch;
        return epoch.mayHaveLostIds().test(stored) ? stored : epoch.number();
    }

    private SchemaVersion next(Registration request, SchemaResolver.Candidate candidate, Epoch epoch) {
        String subject = request.subject();
        int number = nextVersion(subject);
        if (request.id() > 0 || (request.version() > 0 && request.version() != number)) {
            throw RegistryError.NOT_PERMITTED.with(
                    "Subject '" + subject + "' is not in mode IMPORT. Omit 'id' and 'version', or set that mode.");
        }
        requireAcceptable(subject, candidate);
        // Clients apply the rules of an ID, such as decryption, so a schema without rules needs another one.
        Predicate<SchemaVersion> isPlain = other -> state().dataContract(other).isEmpty();
        return resolver.match(candidate, state().history(subject, true))
                .filter(isPlain)
                .or(() -> state().all(true)
                        .filter(other -> other.source().equals(candidate.source()) && isPlain.test(other))
                        .findFirst())
                .map(same -> new SchemaVersion(subject, number, same.id(), same.source(), false))
                .orElseGet(() -> new SchemaVersion(subject, number, nextId(epoch), candidate.source(), false));
    }

    private void requireAcceptable(String subject, SchemaResolver.Candidate candidate) {
        for (SchemaReference reference : candidate.source().references()) {
            SchemaVersion target = state().version(reference.subject(), reference.version(), true);
            if (target.isDeleted()) {
                throw RegistryException.invalidSchema(
                        target + " is deleted, so it cannot be the reference '" + reference.name() + "'.");
            }
        }
        List<String> reasons = resolver.incompatibilities(candidate, subject);
        if (!reasons.isEmpty()) {
            throw RegistryError.INCOMPATIBLE.with(
                    "Schema being registered is incompatible with an earlier schema for subject '" + subject
                            + "' (compatibility " + state().compatibility(subject) + "). " + String.join(" ", reasons));
        }
    }

    private SchemaVersion imported(Registration request, SchemaResolver.Candidate candidate) {
        String subject = request.subject();
        if (request.id() <= 0) {
            throw RegistryError.NOT_PERMITTED.with(
                    "Subject '" + subject + "' is in mode IMPORT. Specify a positive 'id', or set the mode READWRITE.");
        }
        SchemaSource source = candidate.source();
        Iterator<SchemaVersion> sameId = state().withId(request.id()).iterator();
        if (sameId.hasNext()) {
            source = resolver.match(candidate, List.of(sameId.next()))
                    .orElseThrow(() -> RegistryError.NOT_PERMITTED.with(
                            "ID " + request.id() + " belongs to another schema, and cannot be overwritten."))
                    .source();
        }
        int number = request.version() > 0 ? request.version() : nextVersion(subject);
        SchemaVersion old = state().find(subject, number);
        if (old != null && old.id() != request.id()) {
            throw RegistryError.NOT_PERMITTED.with(old + " has ID " + old.id() + ", and cannot be overwritten.");
        }
        return new SchemaVersion(subject, number, request.id(), source, false);
    }

    private int nextVersion(String subject) {
        return successor(lastVersion(subject), "version");
    }

    private int lastVersion(String subject) {
        List<SchemaVersion> versions = state().history(subject, true);
        return versions.isEmpty() ? 0 : versions.get(versions.size() - 1).version();
    }

    private int nextId(Epoch epoch) {
        int highest = state().content.highestId;
        boolean skips = epoch.mayHaveLostIds().test(state().content.idEpoch);
        return successor(skips ? SkippedIds.last(highest, epoch.nowMillis()) : highest, "ID");
    }

    private static int successor(long last, String kind) {
        if (last >= Integer.MAX_VALUE) {
            throw RegistryError.NOT_PERMITTED.with(
                    "The next " + kind + " would exceed " + Integer.MAX_VALUE + ". Specify a free one in mode IMPORT.");
        }
        return (int) last + 1;
    }

    public Decision<List<Integer>> deleteSubject(String subject, boolean permanent) {
        List<SchemaVersion> all = state().versions(subject, true);
        List<SchemaVersion> live = state().history(subject, false);
        if (permanent != live.isEmpty()) {
            throw wrongOrder(
                    "Subject '" + subject + "'",
                    permanent,
                    RegistryError.SUBJECT_NOT_SOFT_DELETED,
                    RegistryError.SUBJECT_SOFT_DELETED);
        }
        List<Integer> numbers =
                (permanent ? all : live).stream().map(SchemaVersion::version).toList();
        requireDeletable(subject, Set.copyOf(numbers), permanent);
        // Compaction removes the subject's earlier deletion record, so this one must cover its versions too.
        RegistryRecord deletion = RecordKey.of(RecordKey.Type.DELETE_SUBJECT, subject)
                .with(Map.of("subject", subject, "version", lastVersion(subject)));
        return new Decision<>(numbers, permanent ? removal(subject, numbers) : List.of(deletion));
    }

    public Decision<Integer> deleteVersion(String subject, int number, boolean permanent) {
        SchemaVersion version = state().version(subject, number, true);
        if (permanent != version.isDeleted()) {
            throw wrongOrder(
                    version.toString(),
                    permanent,
                    RegistryError.VERSION_NOT_SOFT_DELETED,
                    RegistryError.VERSION_SOFT_DELETED);
        }
        requireDeletable(subject, Set.of(number), permanent);
        return new Decision<>(
                number, permanent ? removal(subject, List.of(number)) : List.of(record(version.deleted())));
    }

    private static RegistryException wrongOrder(
            String target, boolean permanent, RegistryError ifLive, RegistryError ifDeleted) {
        return permanent
                ? ifLive.with(target + " must be soft-deleted before it is deleted permanently.")
                : ifDeleted.with(target + " is already soft-deleted. Delete it permanently to remove it.");
    }

    /** A soft-deleted schema is still readable by its ID, so it prevents the permanent deletion of its references. */
    private void requireDeletable(String subject, Set<Integer> numbers, boolean permanent) {
        requireWritable(subject);
        List<Integer> ids = state().referrers(subject, numbers, permanent)
                .filter(referrer -> !referrer.subject().equals(subject) || !numbers.contains(referrer.version()))
                .map(SchemaVersion::id)
                .distinct()
                .limit(RegistryState.MAX_PROBLEMS)
                .toList();
        if (!ids.isEmpty()) {
            throw RegistryError.REFERENCED.with("Subject '" + subject + "' is referenced by the schemas with the IDs "
                    + ids + ". Delete their versions " + (permanent ? "permanently " : "") + "first.");
        }
    }

    private List<RegistryRecord> removal(String subject, List<Integer> numbers) {
        List<RegistryRecord> records = new ArrayList<>();
        records.add(highestId(state().content.highestId, state().content.idEpoch));
        Lists.reverse(numbers).forEach(number -> records.addAll(tombstones(RecordKey.of(subject, number))));
        if (numbers.size() == state().history(subject, true).size()) {
            Stream.of(RecordKey.Type.DELETE_SUBJECT, RecordKey.Type.CONFIG, RecordKey.Type.MODE)
                    .forEach(type -> records.addAll(tombstones(RecordKey.of(type, subject))));
        }
        return records;
    }

    /**
     * Changes the settings that are not null, or removes all of them if both are null. The result is the previous
     * effective level.
     */
    public Decision<Compatibility> configure(
            @Nullable String subject, @Nullable Compatibility level, @Nullable Boolean normalize) {
        requireWritable(subject);
        Map<String, Object> fields = new HashMap<>();
        if (level != null || normalize != null) {
            Optional.ofNullable(level)
                    .or(() -> state().ownCompatibility(subject))
                    .ifPresent(own -> fields.put(LEVEL, own.name()));
            Optional.ofNullable(normalize).ifPresent(value -> fields.put(RegistryState.NORMALIZE, value));
        }
        return set(RecordKey.Type.CONFIG, subject, LEVEL, fields, state().compatibility(subject));
    }

    /** Sets the mode, or removes it if it is null. The result is the previous effective mode. */
    public Decision<Mode> setMode(@Nullable String subject, @Nullable Mode mode, boolean force) {
        if (mode == Mode.IMPORT
                && state().mode(subject) != mode
                && !force
                && state().all(false)
                        .anyMatch(
                                version -> subject == null || version.subject().equals(subject))) {
            throw RegistryError.NOT_PERMITTED.with(
                    "Cannot import, because there are schemas already. Add force=true to import anyway.");
        }
        return set(
                RecordKey.Type.MODE,
                subject,
                "mode",
                mode == null ? Map.of() : Map.of("mode", mode.name()),
                state().mode(subject));
    }

    /** Stores fields of a setting, or removes the setting if there are none. */
    private <T> Decision<T> set(
            RecordKey.Type type, @Nullable String subject, String field, Map<String, Object> values, T previous) {
        RecordKey key = RecordKey.of(type, subject);
        boolean exists = state().content.entries.containsKey(key);
        if (subject != null) {
            requireValidName(subject);
            if (values.isEmpty() && !exists) {
                throw RegistryError.SUBJECT_NOT_FOUND.with(
                        "Subject '" + subject + "' has no " + field + " of its own.");
            }
        }
        if (values.isEmpty()) {
            return new Decision<>(previous, tombstones(key));
        }
        Map<String, @Nullable Object> json = state().unknownFields(key);
        json.putAll(values);
        List<RegistryRecord> records = List.of(key.with(json));
        return exists ? new Decision<>(previous, records) : withinLimits(previous, records);
    }

    private static void requireValidName(String subject) {
        RecordKey.requireNoContext(subject);
        if (subject.isEmpty()
                || subject.length() > MAX_SUBJECT_LENGTH
                || subject.chars().anyMatch(Character::isISOControl)) {
            throw RegistryError.INVALID_SUBJECT.with(
                    "A subject must have 1 to " + MAX_SUBJECT_LENGTH + " characters, and no control characters.");
        }
    }

    private void requireWritable(@Nullable String subject) {
        Mode mode = state().mode(subject);
        if (mode == Mode.READONLY || mode == Mode.READONLY_OVERRIDE) {
            throw RegistryError.NOT_PERMITTED.with((subject == null ? "The registry" : "Subject '" + subject + "'")
                    + " is in mode " + mode + ". Set the mode READWRITE to change it.");
        }
    }

    private <T> Decision<T> withinLimits(T result, List<RegistryRecord> records) {
        StateBuilder next = state().after(records).content;
        if (next.entries.size() > MAX_ENTRIES || next.bytes > MAX_BYTES) {
            throw RegistryError.NOT_PERMITTED.with(
                    "The registry of a namespace is limited to " + MAX_ENTRIES + " versions and settings, and to "
                            + (MAX_BYTES >> 20) + " MiB. Delete unused versions permanently.");
        }
        if (next.heapBytes() > maxHeapBytes) {
            throw RegistryError.NOT_PERMITTED.with("The registry of a namespace is limited to " + (maxHeapBytes >> 20)
                    + " MiB of this broker's heap. Delete unused versions permanently, or increase the heap.");
        }
        return new Decision<>(result, records);
    }

    private RegistryRecord record(SchemaVersion version) {
        Map<String, @Nullable Object> json = state().unknownFields(version);
        json.putAll(version.toJson());
        json.put("deleted", version.isDeleted());
        return RecordKey.of(version).with(json);
    }

    private static RegistryRecord highestId(int id, long epoch) {
        return RecordKey.HIGHEST_ID.with(Map.of("id", id, "epoch", epoch));
    }

    private List<RegistryRecord> tombstones(RecordKey key) {
        StateBuilder.Stored entry = state().content.entries.get(key);
        return entry == null
                ? List.of()
                : entry.keys().stream()
                        .map(bytes -> new RegistryRecord(bytes, null))
                        .toList();
    }
}
