package io.millrace.broker.rpc.fetch;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.broker.fetch.FieldPattern;
import io.millrace.broker.fetch.TextPattern;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.common.Faults;
import io.millrace.management.wire.StoredMessages;
import io.millrace.record.BatchReader;
import io.millrace.v1.AmqpMessage;
import io.millrace.v1.SearchRequest;
import io.millrace.v1.SubscribedRecord;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The conditions of a search, the cheapest first. Immutable. */
final class SearchFilter implements RecordMessages.Selection {
    private static final int MAX_FILTERS = 16;
    private static final int MAX_TEXT_BYTES = 1_024;

    private final SearchRequest request;
    private final byte @Nullable [] key;
    private final @Nullable TextPattern text;
    private final List<SubscriptionFilter> headers;
    private final List<FieldPattern> fields;

    /** Faults: INVALID_REQUEST. */
    SearchFilter(SearchRequest request) {
        String problem = problem(request);
        if (problem != null) {
            throw Faults.invalid(Topic.resource(request.getTopic()), problem);
        }
        this.request = request;
        this.key = request.hasKey() ? request.getKey().toByteArray() : null;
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

    @Override
    public boolean matches(BatchReader record) {
        return (!request.hasFromMillis() || record.timestamp() >= request.getFromMillis())
                && (!request.hasToMillis() || record.timestamp() < request.getToMillis())
                && (key == null || Arrays.equals(key, record.key()))
                && SubscriptionFilter.allPass(headers, record)
                && (text == null || contains(record, text))
                && (fields.isEmpty() || hasFields(record.value()));
    }

    private static boolean contains(BatchReader record, TextPattern text) {
        return text.occursIn(record.key())
                || text.occursIn(record.value())
                || (record.headerCount() > 0
                        && record.headers().stream().anyMatch(header -> text.occursIn(header.value())));
    }

    private boolean hasFields(byte @Nullable [] value) {
        return fields.stream().allMatch(field -> field.matches(value));
    }

    @Override
    public void addContent(BatchReader record, SubscribedRecord.Builder wire) {
        byte[] value = record.value();
        if (value != null && request.hasMaxValueBytes() && value.length > request.getMaxValueBytes()) {
            wire.setValue(ByteString.copyFrom(value, 0, request.getMaxValueBytes()))
                    .setValueBytes(value.length);
        } else if (value != null) {
            wire.setValue(UnsafeByteOperations.unsafeWrap(value));
        }
        AmqpMessage amqp = StoredMessages.amqp(record.headers(), "");
        if (amqp != null) {
            wire.setAmqp(amqp);
        }
    }
}
