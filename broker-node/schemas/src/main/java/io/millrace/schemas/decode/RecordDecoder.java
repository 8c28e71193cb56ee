package io.millrace.schemas.decode;

import static io.millrace.record.SchemaIds.PREFIX_BYTES;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.google.common.base.Utf8;
import io.millrace.broker.access.Caller;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.FaultException;
import io.millrace.record.SchemaIds;
import io.millrace.schemas.format.InvalidDataException;
import io.millrace.schemas.format.JsonText;
import io.millrace.schemas.format.ParsedSchema;
import io.millrace.schemas.format.SchemaLimits;
import io.millrace.schemas.registry.SchemaCatalog;
import io.millrace.schemas.registry.SchemaRegistry;
import io.millrace.schemas.state.RegistryException;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decodes the keys and values of one call with the schemas that its caller may read. Only the first unknown ID causes a
 * catch-up with the registry, since any binary data can look like an ID. Only one thread may use it at a time.
 */
public final class RecordDecoder {
    private static final JsonFactory JSON = JsonFactory.builder()
            .enable(JsonWriteFeature.COMBINE_UNICODE_SURROGATES_IN_UTF8)
            .build();
    private static final int RECENT_IDS = 128;

    private final Supplier<SchemaCatalog> cache;
    private final Supplier<CompletableFuture<SchemaCatalog>> leader;
    private final boolean mayBlock;
    private final Map<Integer, Lookup> recent = new HashMap<>();
    private @Nullable SchemaCatalog cached;
    private @Nullable CompletableFuture<SchemaCatalog> catchUp;
    private long outputBytes;

    /** A schema, or the reason why it is not available. */
    private record Lookup(@Nullable ParsedSchema schema, String problem) {}

    /** @param mayBlock whether to wait for a catch-up, instead of throwing {@link DecodingPausedException} */
    public RecordDecoder(SchemaRegistry registry, Caller caller, boolean mayBlock) {
        this(() -> registry.cached(caller), () -> registry.readAsync(caller), mayBlock);
    }

    public RecordDecoder(
            Supplier<SchemaCatalog> cache, Supplier<CompletableFuture<SchemaCatalog>> leader, boolean mayBlock) {
        this.cache = cache;
        this.leader = leader;
        this.mayBlock = mayBlock;
    }

    /** Allows another catch-up, because the next records may be newer than the last one. */
    public void refresh() {
        cached = null;
        catchUp = null;
        recent.clear();
    }

    /** Returns the size of all output so far, including that of failures. It is a measure of the work done. */
    public long outputBytes() {
        return outputBytes;
    }

    /** Works like {@link #value}, but also returns null for eight bytes that do not decode, which are usually an integer. */
    public @Nullable Decoded key(byte @Nullable [] key) {
        Decoded decoded = value(key);
        return key != null && key.length == Long.BYTES && decoded != null && decoded.json() == null ? null : decoded;
    }

    /** Returns the JSON or the reason why there is none, or null if the data does not begin with a schema ID. */
    public @Nullable Decoded value(byte @Nullable [] data) {
        int id = data == null ? 0 : SchemaIds.of(data);
        if (data == null || id <= 0) {
            return null;
        }
        if (recent.size() > RECENT_IDS) {
            recent.clear();
        }
        Lookup lookup = recent.computeIfAbsent(id, this::find);
        if (lookup.schema() != null) {
            return decode(id, data, lookup.schema());
        }
        boolean mayBeJson = data.length > PREFIX_BYTES && (data[PREFIX_BYTES] == '{' || data[PREFIX_BYTES] == '[');
        Decoded plain = mayBeJson && Utf8.isWellFormed(data, PREFIX_BYTES, data.length - PREFIX_BYTES)
                ? decode(id, data, null)
                : null;
        return plain != null && plain.json() != null ? plain : new Decoded(id, null, lookup.problem());
    }

    private Lookup find(int id) {
        try {
            return new Lookup(catalog(id).parsed(id), "");
        } catch (RegistryException e) {
            return new Lookup(null, String.valueOf(e.getMessage()));
        } catch (FaultException | CompletionException e) {
            return new Lookup(null, Waiting.faultOf(e, "").message());
        }
    }

    private SchemaCatalog catalog(int id) {
        if (cached == null) {
            cached = cache.get();
        }
        if (cached.has(id)) {
            return cached;
        }
        if (catchUp == null) {
            catchUp = leader.get();
        }
        if (!mayBlock && !catchUp.isDone()) {
            throw new DecodingPausedException(catchUp);
        }
        return catchUp.join();
    }

    /** Decodes the payload with a schema, or copies it as JSON if the schema is null. */
    private Decoded decode(int id, byte[] data, @Nullable ParsedSchema schema) {
        Output output = new Output();
        try (JsonGenerator json = JSON.createGenerator(output)) {
            if (schema == null) {
                JsonText.copy(new String(data, PREFIX_BYTES, data.length - PREFIX_BYTES, UTF_8), json);
            } else {
                schema.decode(ByteBuffer.wrap(data, PREFIX_BYTES, data.length - PREFIX_BYTES), json);
            }
        } catch (InvalidDataException | IOException e) {
            return new Decoded(id, null, "Cannot decode the data with schema " + id + ". " + e.getMessage());
        } finally {
            outputBytes += output.bytes.size();
        }
        return new Decoded(id, output.bytes.toByteArray(), "");
    }

    private static final class Output extends OutputStream {
        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream(0);

        @Override
        public void write(int next) throws IOException {
            write(new byte[] {(byte) next});
        }

        @Override
        public void write(byte[] source, int from, int length) throws IOException {
            if (length > SchemaLimits.MAX_DECODED_BYTES - bytes.size()) {
                throw new IOException("The JSON is larger than " + (SchemaLimits.MAX_DECODED_BYTES >> 20) + " MiB.");
            }
            bytes.write(source, from, length);
        }
    }
}
