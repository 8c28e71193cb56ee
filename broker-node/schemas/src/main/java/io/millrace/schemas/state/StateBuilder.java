package io.millrace.schemas.state;

import com.google.common.base.Ascii;
import com.google.common.collect.ImmutableSet;
import com.google.protobuf.ByteString;
import io.millrace.broker.manage.JsonFields;
import io.millrace.broker.manage.JsonValues;
import io.millrace.broker.metadata.image.SchemasTopic;
import io.millrace.error.FaultException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Applies records to a copy of a state. It skips and counts those that it cannot read. Used once, by one thread. */
public final class StateBuilder {
    private static final int ENTRY_HEAP_BYTES = 500;
    private static final Set<String> KNOWN_FIELDS = Set.of(
            "subject", "version", "id", "schemaType", "schema", "references", "deleted", "compatibilityLevel", "mode");

    final NavigableMap<RecordKey, Stored> entries;
    final NavigableSet<SchemaVersion> byId;
    final List<String> problems = new ArrayList<>();
    long skipped;
    long bytes;
    int highestId;
    long idEpoch = SchemasTopic.NO_EPOCH;

    /**
     * The latest value of a key.
     *
     * @param keys all encodings of the key that the topic may contain. Each one needs its own tombstone.
     * @param value a version, a compatibility level or a mode, or null if the record has none of them
     * @param unknownFields a JSON object
     */
    record Stored(Set<ByteString> keys, @Nullable Object value, String unknownFields, int valueBytes) {
        long bytes() {
            return valueBytes + keys.stream().mapToLong(ByteString::size).sum();
        }
    }

    StateBuilder() {
        entries = new TreeMap<>();
        byId = new TreeSet<>(Comparator.comparingInt(SchemaVersion::id)
                .thenComparing(SchemaVersion::subject)
                .thenComparingInt(SchemaVersion::version));
    }

    StateBuilder(StateBuilder original) {
        entries = new TreeMap<>(original.entries);
        byId = new TreeSet<>(original.byId);
        problems.addAll(original.problems);
        skipped = original.skipped;
        bytes = original.bytes;
        highestId = original.highestId;
        idEpoch = original.idEpoch;
    }

    public void apply(long offset, RegistryRecord record) {
        try {
            RecordKey key = RecordKey.parse(record.key());
            ByteString value = record.value();
            if (value == null || value.isEmpty()) {
                remove(key);
            } else if (key.equals(RecordKey.HIGHEST_ID)) {
                JsonFields json = new JsonFields(JsonValues.parseObject(value.toByteArray()));
                highestId = Math.max(highestId, json.number("id", 0));
                idEpoch = json.values().get("epoch") instanceof Long epoch ? epoch : SchemasTopic.NO_EPOCH;
            } else if (key.type() != RecordKey.Type.NOOP) {
                store(key, record.key(), value);
            }
        } catch (FaultException e) {
            skip(offset, e.fault().message());
        } catch (RegistryException e) {
            skip(offset, e.getMessage());
        }
    }

    public void skip(long offset, String reason) {
        if (skipped++ < RegistryState.MAX_PROBLEMS) {
            problems.add("The record at offset " + offset + " is ignored. " + Ascii.truncate(reason, 200, "..."));
        }
    }

    private void store(RecordKey key, ByteString encodedKey, ByteString encodedValue) {
        JsonFields json = new JsonFields(JsonValues.parseObject(encodedValue.toByteArray()));
        Object value = switch (key.type()) {
            case SCHEMA -> readVersion(key, json);
            case CONFIG -> json.has("compatibilityLevel") ? Compatibility.parse(json.text("compatibilityLevel")) : null;
            case MODE -> Mode.parse(json.text("mode"));
            case DELETE_SUBJECT, NOOP -> null;
        };
        if (key.type() == RecordKey.Type.DELETE_SUBJECT) {
            softDelete(key.subject(), json.number("version", 0));
        }
        Stored old = entries.get(key);
        Set<ByteString> keys = ImmutableSet.<ByteString>builder()
                .addAll(old == null ? Set.of() : old.keys())
                .add(encodedKey)
                .build();
        json.values().keySet().removeAll(KNOWN_FIELDS);
        put(
                key,
                new Stored(
                        keys,
                        value,
                        json.values().isEmpty() ? "{}" : JsonValues.print(json.values()),
                        encodedValue.size()));
    }

    /** The ID counts as used even if the rest of the record cannot be read. */
    private SchemaVersion readVersion(RecordKey key, JsonFields json) {
        int id = json.number("id", 0);
        highestId = Math.max(highestId, id);
        if (id <= 0 || key.version() <= 0 || key.subject().isEmpty()) {
            throw RegistryException.invalidSchema("It needs a subject, a positive version and a positive ID.");
        }
        return new SchemaVersion(
                key.subject(), key.version(), id, SchemaSource.fromJson(json), json.flag("deleted", false));
    }

    private void softDelete(String subject, int lastVersion) {
        for (Stored old : List.copyOf(versions(subject))) {
            if (old.value() instanceof SchemaVersion version && version.version() <= lastVersion) {
                put(
                        RecordKey.of(version),
                        new Stored(old.keys(), version.deleted(), old.unknownFields(), old.valueBytes()));
            }
        }
    }

    Collection<Stored> versions(String subject) {
        return entries.subMap(RecordKey.of(subject, 0), true, RecordKey.of(subject, Integer.MAX_VALUE), true)
                .values();
    }

    private void put(RecordKey key, Stored entry) {
        remove(key);
        entries.put(key, entry);
        bytes += entry.bytes();
        if (entry.value() instanceof SchemaVersion version) {
            byId.add(version);
        }
    }

    private void remove(RecordKey key) {
        Stored old = entries.remove(key);
        bytes -= old == null ? 0 : old.bytes();
        if (old != null && old.value() instanceof SchemaVersion version) {
            byId.remove(version);
        }
    }

    /** Estimates the memory of the state. */
    public long heapBytes() {
        return bytes + ENTRY_HEAP_BYTES * (1L + entries.size() + problems.size());
    }

    /** Returns the state, which takes ownership of this builder. */
    public RegistryState build() {
        return new RegistryState(this);
    }
}
