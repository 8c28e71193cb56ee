package io.millrace.broker.rpc.fetch;

import io.millrace.broker.fetch.FieldPattern;
import io.millrace.broker.fetch.KeyPattern;
import io.millrace.broker.fetch.TextPattern;
import io.millrace.protocol.Faults;
import io.millrace.record.RecordContent;
import io.millrace.record.RecordHeader;
import io.millrace.schemas.decode.Decoded;
import io.millrace.schemas.decode.RecordDecoder;
import io.millrace.schemas.format.ValueForm;
import io.millrace.v1.FieldFilter;
import io.millrace.v1.SearchRequest;
import io.millrace.v1.UnparsedRecords;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The conditions of a search in a topic or queue, the cheapest first. It counts the records that fail only the
 * conditions for which they could not be parsed. Used by one thread at a time.
 */
public final class SearchFilter {
    private static final int MAX_FILTERS = 16;
    private static final int MAX_TEXT_BYTES = 1_024;
    private static final String TYPE_PATH = "@type";

    private final SearchRequest request;
    private final RecordDecoder decoder;
    private final @Nullable KeyPattern key;
    private final @Nullable TextPattern text;
    private final List<SubscriptionFilter> headers;
    private final List<FieldPattern> fields;
    private final Map<String, Boolean> pathsFound = new HashMap<>();
    private long unparsedCount;
    private String unparsedReason = "";

    /** Why a condition could not be applied to the current record, or null if all could. */
    private @Nullable String parseProblem;

    /** Faults: INVALID_REQUEST. */
    public SearchFilter(SearchRequest request, String resource, RecordDecoder decoder) {
        String problem = problem(request);
        if (problem != null) {
            throw Faults.invalid(resource, problem);
        }
        this.request = request;
        this.decoder = decoder;
        this.key = request.hasKey() ? new KeyPattern(request.getKey().toByteArray()) : null;
        this.text = request.getText().isEmpty() ? null : new TextPattern(request.getText(), request.getIgnoreCase());
        this.headers = SubscriptionFilter.of(request.getHeadersList());
        this.fields = request.getFieldsList().stream()
                .map(field -> new FieldPattern(field.getPath(), field.hasValue() ? field.getValue() : null))
                .toList();
    }

    private static @Nullable String problem(SearchRequest request) {
        if (request.getHeadersCount() > MAX_FILTERS || request.getFieldsCount() > MAX_FILTERS) {
            return "A search can have at most " + MAX_FILTERS + " header filters, and as many field filters.";
        }
        if (request.getFieldsList().stream().anyMatch(field -> field.getPath().isEmpty())) {
            return "A field filter needs a path, such as customer.id.";
        }
        if (request.getTextBytes().size() > MAX_TEXT_BYTES
                || request.getFieldsList().stream()
                        .anyMatch(field -> Math.max(
                                        field.getPathBytes().size(),
                                        field.getValueBytes().size())
                                > MAX_TEXT_BYTES)) {
            return "The search text, field paths and field values must not exceed " + MAX_TEXT_BYTES + " bytes each.";
        }
        if (request.hasFromMillis() && request.hasToMillis() && request.getToMillis() < request.getFromMillis()) {
            return "The time range ends before it starts.";
        }
        return request.getMaxValueBytes() < 0 ? "max_value_bytes must not be negative." : null;
    }

    public boolean matches(RecordContent record) {
        parseProblem = null;
        boolean mayMatch = (!request.hasFromMillis() || record.timestamp() >= request.getFromMillis())
                && (!request.hasToMillis() || record.timestamp() < request.getToMillis())
                && (key == null || mayEqual(record.key(), key))
                && SubscriptionFilter.allPass(headers, record)
                && (text == null || mayContain(record, text))
                && (fields.isEmpty() || mayHaveFields(record.value()));
        if (mayMatch && parseProblem != null) {
            skip(parseProblem);
            return false;
        }
        return mayMatch;
    }

    /** Counts a record to which the conditions cannot be applied. */
    public void skip(String reason) {
        unparsedCount++;
        unparsedReason = reason;
    }

    public UnparsedRecords unparsed() {
        return UnparsedRecords.newBuilder()
                .setCount(unparsedCount)
                .setReason(unparsedReason)
                .putAllPathsFound(pathsFound)
                .build();
    }

    private boolean mayEqual(byte @Nullable [] bytes, KeyPattern key) {
        return decoder.matchesKey(key, bytes, failed -> parseProblem = failed.problem()) || parseProblem != null;
    }

    private boolean mayContain(RecordContent record, TextPattern text) {
        byte[] keyBytes = record.key();
        byte[] valueBytes = record.value();
        if (text.occursIn(keyBytes) || text.occursIn(valueBytes)) {
            return true;
        }
        for (RecordHeader header : record.headers()) {
            if (text.occursIn(header.value())) {
                return true;
            }
        }
        Decoded decodedKey = decoder.key(keyBytes);
        Decoded decodedValue = decoder.value(valueBytes);
        return text.occursIn(json(decodedKey))
                || text.occursIn(json(decodedValue))
                || text.occursIn(bare(decodedKey, keyBytes))
                || text.occursIn(bare(decodedValue, valueBytes))
                || noteProblem(decodedValue)
                || noteProblem(decodedKey);
    }

    private boolean mayHaveFields(byte @Nullable [] value) {
        if (value == null) {
            return false;
        }
        Decoded decoded = decoder.value(value);
        byte[] json = json(decoded);
        byte[] bare = bare(decoded, value);
        boolean mayMatch = true;
        for (int i = 0; i < fields.size(); i++) {
            FieldFilter filter = request.getFields(i);
            // After a mismatch, the only open question is whether any record has the path.
            if (!mayMatch && pathsFound.getOrDefault(filter.getPath(), false)) {
                continue;
            }
            FieldPattern.Result result =
                    withType(test(fields.get(i), json == null ? value : json, bare), filter, decoded);
            if (result != FieldPattern.Result.NOT_JSON) {
                pathsFound.merge(filter.getPath(), result != FieldPattern.Result.ABSENT, Boolean::logicalOr);
                mayMatch &= result == FieldPattern.Result.MATCH;
            } else if (!noteProblem(decoded)) {
                parseProblem = "The value is not a JSON object or array.";
            }
        }
        return mayMatch;
    }

    /** Returns the JSON without the names of branches and messages, or null if it has none. A filter may match either. */
    private byte @Nullable [] bare(@Nullable Decoded decoded, byte @Nullable [] data) {
        return decoded != null && decoded.hasNames() ? json(decoder.value(data, ValueForm.BARE)) : null;
    }

    private static FieldPattern.Result test(FieldPattern field, byte[] json, byte @Nullable [] bare) {
        FieldPattern.Result result = field.test(json);
        if (bare == null || result == FieldPattern.Result.MATCH) {
            return result;
        }
        FieldPattern.Result other = field.test(bare);
        return other == FieldPattern.Result.MATCH || other == FieldPattern.Result.MISMATCH ? other : result;
    }

    /** The path {@code @type} also matches the type of a decoded value, with or without its package. */
    private static FieldPattern.Result withType(
            FieldPattern.Result inJson, FieldFilter filter, @Nullable Decoded decoded) {
        if (inJson == FieldPattern.Result.MATCH
                || decoded == null
                || decoded.typeName().isEmpty()
                || !filter.getPath().equals(TYPE_PATH)) {
            return inJson;
        }
        return !filter.hasValue() || ("." + decoded.typeName()).endsWith("." + filter.getValue())
                ? FieldPattern.Result.MATCH
                : FieldPattern.Result.MISMATCH;
    }

    private static byte @Nullable [] json(@Nullable Decoded decoded) {
        return decoded == null ? null : decoded.json();
    }

    /** Returns whether decoding has failed, and keeps the reason if so. */
    private boolean noteProblem(@Nullable Decoded decoded) {
        if (decoded == null || decoded.json() != null) {
            return false;
        }
        parseProblem = decoded.problem();
        return true;
    }
}
