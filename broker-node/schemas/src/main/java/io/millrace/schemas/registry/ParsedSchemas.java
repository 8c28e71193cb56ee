package io.millrace.schemas.registry;

import com.google.common.primitives.Ints;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.Parser;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.schemas.avro.AvroSchema;
import io.millrace.schemas.format.InvalidSchemaException;
import io.millrace.schemas.format.ParsedSchema;
import io.millrace.schemas.format.SharedReferences;
import io.millrace.schemas.json.JsonSchema;
import io.millrace.schemas.protobuf.ProtobufSchema;
import io.millrace.schemas.state.RegistryException;
import io.millrace.schemas.state.SchemaResolver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the most recently used parsed schemas, and limits the memory of those that are being parsed. A schema is found
 * by its content, so it is never out of date. References that several schemas share are stored and counted once. The
 * newest schema stays even if it alone exceeds the limit. Thread safe.
 */
final class ParsedSchemas {
    /** The estimated memory of a parsed schema, as a multiple of its text. */
    private static final int PARSED_FACTOR = 16;

    private static final int ENTRY_BYTES = 4 << 10;
    private static final int REFERENCE_BYTES = 256;

    /** A smaller schema is parsed without a permit, since the threads are few. */
    private static final int FREE_BYTES = 256 << 10;

    private static final Duration MAX_WAIT = Duration.ofSeconds(10);

    private final long maxBytes;

    /** It has one permit for each KiB of the limit. A larger schema takes all of them. */
    private final Semaphore parsing;

    @GuardedBy("this")
    private final Map<SchemaResolver.Input, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);

    @GuardedBy("this")
    private final Map<PartKey, Part> parts = new HashMap<>();

    @GuardedBy("this")
    private long bytes;

    /** @param result a schema, or the exception of an invalid one, which each record of a topic may name */
    private record Entry(Object result, long ownBytes, List<Part> parts) {}

    private record PartKey(Class<?> type, Map<String, String> texts) {}

    /** Some parsed references, and the number of entries that use them. */
    private static final class Part {
        private final PartKey key;
        private final Object value;
        private final long bytes;
        private int users;

        Part(PartKey key, Object value) {
            this.key = key;
            this.value = value;
            this.bytes = weigh(key.texts());
        }
    }

    /** Collects the parts of one schema. */
    private final class UsedParts implements SharedReferences {
        private final List<Part> used = new ArrayList<>();

        @Override
        public <T> T parse(Map<String, String> texts, Class<T> type, Predicate<T> fits, Parser<T> parser)
                throws InvalidSchemaException {
            PartKey key = new PartKey(type, texts);
            Part known = part(key);
            Part part = known != null && fits.test(type.cast(known.value)) ? known : new Part(key, parser.parse());
            used.add(part);
            return type.cast(part.value);
        }
    }

    ParsedSchemas(long maxBytes) {
        this.maxBytes = maxBytes;
        this.parsing = new Semaphore(permits(maxBytes), true);
    }

    private static int permits(long bytes) {
        return Ints.saturatedCast(1 + (bytes >> 10));
    }

    /** Estimates the memory of a parsed schema with all its references. */
    static long weigh(SchemaResolver.Input input) {
        return ENTRY_BYTES + (long) PARSED_FACTOR * input.text().length() + weigh(input.references());
    }

    private static long weigh(Map<String, String> references) {
        long length = 0;
        for (var reference : references.entrySet()) {
            length += (long) reference.getKey().length() + reference.getValue().length();
        }
        return PARSED_FACTOR * length;
    }

    /** Returns the schema, or null if it has to be parsed. Does not block, and fails with INVALID_SCHEMA. */
    synchronized @Nullable ParsedSchema find(SchemaResolver.Input input) {
        Entry entry = entries.get(input);
        return entry == null ? null : result(entry);
    }

    /** Fails with INVALID_SCHEMA, or with OVERLOADED if other schemas use the memory for too long. */
    ParsedSchema parse(SchemaResolver.Input input) {
        ParsedSchema known = find(input);
        if (known != null) {
            return known;
        }
        long weight = weigh(input);
        if (weight <= FREE_BYTES) {
            return result(add(input, parseEntry(input)));
        }
        int permits = permits(Math.min(weight, maxBytes));
        if (!Uninterruptibles.tryAcquireUninterruptibly(parsing, permits, MAX_WAIT)) {
            throw Faults.failed(
                    ErrorCode.OVERLOADED,
                    RegistryReader.RESOURCE,
                    "The broker is parsing other large schemas. Try again.");
        }
        try {
            ParsedSchema parsedMeanwhile = find(input);
            return parsedMeanwhile != null ? parsedMeanwhile : result(add(input, parseEntry(input)));
        } finally {
            parsing.release(permits);
        }
    }

    private static ParsedSchema result(Entry entry) {
        if (entry.result() instanceof RegistryException invalid) {
            throw invalid;
        }
        return (ParsedSchema) entry.result();
    }

    private Entry parseEntry(SchemaResolver.Input input) {
        UsedParts shared = new UsedParts();
        Object result;
        try {
            result = switch (input.type()) {
                case AVRO -> AvroSchema.parse(input.text(), input.references(), shared);
                case PROTOBUF -> ProtobufSchema.parse(input.text(), input.references(), shared);
                case JSON -> JsonSchema.parse(input.text(), input.references());
            };
        } catch (InvalidSchemaException e) {
            result = RegistryException.invalidSchema(String.valueOf(e.getMessage()));
        }
        long sharedBytes = shared.used.stream().mapToLong(part -> part.bytes).sum();
        return new Entry(
                result,
                weigh(input)
                        - sharedBytes
                        + (long) REFERENCE_BYTES * input.references().size(),
                shared.used);
    }

    private synchronized @Nullable Part part(PartKey key) {
        return parts.get(key);
    }

    private synchronized Entry add(SchemaResolver.Input input, Entry entry) {
        Entry known = entries.putIfAbsent(input, entry);
        if (known != null) {
            return known;
        }
        bytes += entry.ownBytes();
        for (Part part : entry.parts()) {
            bytes += part.users++ == 0 ? part.bytes : 0;
            parts.put(part.key, part);
        }
        for (var oldest = entries.values().iterator(); bytes > maxBytes && entries.size() > 1; oldest.remove()) {
            release(oldest.next());
        }
        return entry;
    }

    private synchronized void release(Entry entry) {
        bytes -= entry.ownBytes();
        for (Part part : entry.parts()) {
            if (--part.users == 0) {
                bytes -= part.bytes;
                parts.remove(part.key, part);
            }
        }
    }

    synchronized long bytes() {
        return bytes;
    }
}
