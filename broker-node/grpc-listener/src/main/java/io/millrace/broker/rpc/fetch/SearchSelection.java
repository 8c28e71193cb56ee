package io.millrace.broker.rpc.fetch;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.management.wire.StoredMessages;
import io.millrace.record.BatchReader;
import io.millrace.schemas.decode.DecodingPausedException;
import io.millrace.schemas.decode.RecordDecoder;
import io.millrace.v1.AmqpMessage;
import io.millrace.v1.SearchRequest;
import io.millrace.v1.SubscribedRecord;
import io.millrace.v1.UnparsedRecords;
import java.util.concurrent.CompletableFuture;

/** Selects the matches of a search in a topic, and adds their content. Used by one thread at a time. */
final class SearchSelection implements RecordMessages.Selection {
    private final SearchRequest request;
    private final RecordDecoder decoder;
    private final SearchFilter filter;
    private long pauseAtBytes = DecodedWire.WORK_BYTES;

    /** Faults: INVALID_REQUEST. */
    SearchSelection(SearchRequest request, RecordDecoder decoder) {
        this.request = request;
        this.decoder = decoder;
        this.filter = new SearchFilter(request, Topic.resource(request.getTopic()), decoder);
    }

    UnparsedRecords unparsed() {
        return filter.unparsed();
    }

    @Override
    public boolean matches(BatchReader record) {
        // A few stored bytes can decode to megabytes, so the size of a fetch does not limit the work.
        if (decoder.workBytes() >= pauseAtBytes) {
            pauseAtBytes = decoder.workBytes() + DecodedWire.WORK_BYTES;
            throw new DecodingPausedException(CompletableFuture.completedFuture(true));
        }
        return filter.matches(record);
    }

    @Override
    public void addContent(BatchReader record, SubscribedRecord.Builder wire) {
        int maxBytes = request.hasMaxValueBytes() ? request.getMaxValueBytes() : Integer.MAX_VALUE;
        byte[] value = record.value();
        if (value != null && value.length > maxBytes) {
            wire.setValue(ByteString.copyFrom(value, 0, maxBytes)).setValueBytes(value.length);
        } else if (value != null) {
            wire.setValue(UnsafeByteOperations.unsafeWrap(value));
        }
        if (request.getDecode()) {
            DecodedWire.of(decoder.key(record.key()), maxBytes).ifPresent(wire::setDecodedKey);
            DecodedWire.of(decoder.value(value), maxBytes).ifPresent(wire::setDecodedValue);
        }
        AmqpMessage amqp = StoredMessages.amqp(record.headers(), "");
        if (amqp != null) {
            wire.setAmqp(amqp);
        }
    }
}
