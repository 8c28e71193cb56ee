package io.millrace.schemas.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.hash.HashCode;
import com.google.protobuf.ByteString;
import io.millrace.schemas.avro.AvroSchema;
import io.millrace.schemas.format.InvalidSchemaException;
import io.millrace.schemas.format.SchemaType;
import io.millrace.schemas.state.RegistryChanges.Decision;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** A registry of Avro schemas on a list of records. */
final class RegistryLog {
    final List<RegistryRecord> records = new ArrayList<>();
    RegistryState state = RegistryState.EMPTY;
    final IdentityHashMap<SchemaSource, HashCode> fingerprints = new IdentityHashMap<>();
    int parses;
    long epoch;
    long nowMillis;
    long maxHeapBytes = Long.MAX_VALUE;

    static SchemaSource avro(String text, SchemaReference... references) {
        return new SchemaSource(SchemaType.AVRO, text.replace('\'', '"'), List.of(references));
    }

    static SchemaSource fixed(int size, SchemaReference... references) {
        return avro("{'type':'fixed','name':'F" + size + "','size':" + size + "}", references);
    }

    SchemaResolver resolver() {
        return new SchemaResolver(
                state,
                input -> {
                    parses++;
                    try {
                        return AvroSchema.parse(input.text(), input.references());
                    } catch (InvalidSchemaException e) {
                        throw RegistryException.invalidSchema(String.valueOf(e.getMessage()));
                    }
                },
                fingerprints);
    }

    <T> T change(Function<RegistryChanges, Decision<T>> decide) {
        Decision<T> decision = decide.apply(new RegistryChanges(resolver(), maxHeapBytes));
        records.addAll(decision.records());
        state = state.after(decision.records());
        assertThat(state.reflects(decision.records())).isTrue();
        return decision.result();
    }

    SchemaVersion register(String subject, SchemaSource source) {
        return register(subject, source, 0, 0);
    }

    SchemaVersion register(String subject, SchemaSource source, int id, int version) {
        return change(changes -> changes.register(
                new RegistryChanges.Registration(subject, source, false, id, version), currentEpoch()));
    }

    RegistryChanges.Epoch currentEpoch() {
        return new RegistryChanges.Epoch(epoch, stored -> stored >= 0 && stored != epoch, nowMillis);
    }

    /** Appends a record of another registry, in which apostrophes stand for quotes. */
    void append(String key, String value) {
        records.add(new RegistryRecord(
                ByteString.copyFromUtf8(key.replace('\'', '"')), ByteString.copyFromUtf8(value.replace('\'', '"'))));
        reload();
    }

    /** Compacts the first records, including their tombstones, and reads the log again. */
    void compact(int count) {
        Map<ByteString, RegistryRecord> latest = new LinkedHashMap<>();
        for (RegistryRecord record : records.subList(0, count)) {
            latest.remove(record.key());
            if (record.value() != null) {
                latest.put(record.key(), record);
            }
        }
        records.subList(0, count).clear();
        records.addAll(0, latest.values());
        reload();
    }

    void reload() {
        StateBuilder builder = RegistryState.EMPTY.toBuilder();
        for (int offset = 0; offset < records.size(); offset++) {
            builder.apply(offset, records.get(offset));
        }
        state = builder.build();
    }
}
