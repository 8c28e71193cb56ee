package io.millrace.broker.rpc.fetch;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.millrace.protocol.Faults;
import io.millrace.schemas.decode.Decoded;
import io.millrace.schemas.decode.RecordDecoder;
import io.millrace.schemas.format.ValueForm;
import io.millrace.v1.DecodeRequest;
import io.millrace.v1.DecodeResponse;
import io.millrace.v1.DecodedData;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Builds the messages that contain decoded keys and values. */
public final class DecodedWire {
    /** A call decodes about this much JSON before it responds, or leaves its thread to other calls. */
    public static final int WORK_BYTES = 8 << 20;

    private static final int MAX_RECORDS = 1_000;
    private static final int RESPONSE_BYTES = 1 << 20;

    private DecodedWire() {}

    /** Converts a result, and truncates longer JSON at the start of a character. */
    public static Optional<DecodedData> of(@Nullable Decoded decoded, int maxBytes) {
        if (decoded == null) {
            return Optional.empty();
        }
        DecodedData.Builder wire = DecodedData.newBuilder()
                .setSchemaId(decoded.schemaId())
                .setProblem(decoded.problem())
                .setTypeName(decoded.typeName());
        byte[] json = decoded.json();
        if (json != null) {
            int end = Math.min(json.length, maxBytes);
            while (end < json.length && (json[end] & 0xC0) == 0x80) {
                end--;
            }
            wire.setJson(new String(json, 0, end, UTF_8));
            if (end < json.length) {
                wire.setFullBytes(json.length);
            }
        }
        return Optional.of(wire.build());
    }

    static DecodeResponse response(DecodeRequest request, RecordDecoder decoder) {
        if (request.getRecordsCount() > MAX_RECORDS) {
            throw Faults.invalid(
                    "", "A request can decode at most " + MAX_RECORDS + " records. Send several requests.");
        }
        DecodeResponse.Builder response = DecodeResponse.newBuilder().setExact(request.getExact());
        ValueForm form = request.getExact() ? ValueForm.EXACT : ValueForm.READABLE;
        for (DecodeRequest.Record record : request.getRecordsList()) {
            DecodeResponse.Record.Builder result = response.addRecordsBuilder();
            of(decoder.key(record.getKey().toByteArray(), form), Integer.MAX_VALUE)
                    .ifPresent(result::setKey);
            of(decoder.value(record.getValue().toByteArray(), form), Integer.MAX_VALUE)
                    .ifPresent(result::setValue);
            if (decoder.workBytes() >= RESPONSE_BYTES) {
                break;
            }
        }
        return response.build();
    }
}
