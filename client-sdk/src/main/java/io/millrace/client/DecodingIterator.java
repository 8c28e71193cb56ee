package io.millrace.client;

import static io.millrace.v1.FetchServiceGrpc.getDecodeMethod;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.Unary;
import io.millrace.record.SchemaIds;
import io.millrace.v1.DecodeRequest;
import io.millrace.v1.DecodeResponse;
import io.millrace.v1.DecodedData;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Sends records to a broker for decoding, and holds one response at a time. Not thread safe. */
final class DecodingIterator implements Iterator<DecodedRecord> {
    private static final int REQUEST_RECORDS = 1_000;
    private static final int REQUEST_BYTES = 256 << 10;

    /** This is the broker's limit for a request, less some space for the other fields. */
    private static final int MAX_RECORD_BYTES = (4 << 20) - 64;

    private final UnaryCalls brokers;
    private final boolean isExact;
    private final ArrayDeque<ConsumerRecord> records;
    private final ArrayDeque<DecodeResponse.Record> results = new ArrayDeque<>();

    DecodingIterator(UnaryCalls brokers, List<ConsumerRecord> records, boolean isExact) {
        this.brokers = brokers;
        this.isExact = isExact;
        this.records = new ArrayDeque<>(records);
    }

    @Override
    public boolean hasNext() {
        return !records.isEmpty();
    }

    @Override
    public DecodedRecord next() {
        if (results.isEmpty()) {
            DecodeRequest.Record first = wire(records.getFirst());
            if (first.getSerializedSize() == 0 || first.getSerializedSize() > MAX_RECORD_BYTES) {
                ConsumerRecord record = records.removeFirst();
                return new DecodedRecord(record, unsent(record.key()), unsent(record.value()));
            }
            DecodeResponse response = brokers.call(Unary.of(getDecodeMethod()), request());
            SchemaWire.requireForm(isExact, response.getExact());
            results.addAll(response.getRecordsList());
        }
        DecodeResponse.Record result = results.removeFirst();
        return new DecodedRecord(records.removeFirst(), data(result.getKey()), data(result.getValue()));
    }

    private DecodeRequest request() {
        DecodeRequest.Builder request = DecodeRequest.newBuilder().setExact(isExact);
        long bytes = 0;
        for (ConsumerRecord record : records) {
            DecodeRequest.Record next = wire(record);
            bytes += next.getSerializedSize();
            if (request.getRecordsCount() == REQUEST_RECORDS
                    || (request.getRecordsCount() > 0 && bytes > REQUEST_BYTES)) {
                break;
            }
            request.addRecords(next);
        }
        return request.build();
    }

    private static DecodeRequest.Record wire(ConsumerRecord record) {
        return DecodeRequest.Record.newBuilder()
                .setKey(withSchemaId(record.key()))
                .setValue(withSchemaId(record.value()))
                .build();
    }

    private static ByteString withSchemaId(byte @Nullable [] data) {
        return data == null || SchemaIds.of(data) <= 0 ? ByteString.EMPTY : UnsafeByteOperations.unsafeWrap(data);
    }

    private static DecodedRecord.@Nullable Data unsent(byte @Nullable [] data) {
        int id = data == null ? 0 : SchemaIds.of(data);
        return id <= 0 ? null : new DecodedRecord.Data(id, null, "The record is larger than 4 MiB.", "");
    }

    private static DecodedRecord.@Nullable Data data(DecodedData wire) {
        return wire.getSchemaId() == 0
                ? null
                : new DecodedRecord.Data(
                        wire.getSchemaId(),
                        wire.getProblem().isEmpty() ? wire.getJson() : null,
                        wire.getProblem(),
                        wire.getTypeName());
    }
}
