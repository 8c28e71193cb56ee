package io.millrace.broker.rpc.schema;

import com.google.protobuf.ByteString;
import io.millrace.protocol.Faults;
import io.millrace.schemas.format.InvalidDataException;
import io.millrace.schemas.format.ParsedSchema;
import io.millrace.v1.EncodeValuesRequest;
import io.millrace.v1.EncodeValuesResponse;
import io.millrace.v1.EncodedValue;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.function.LongSupplier;

/** Encodes the JSON values of a request. A response that grows large or takes long ends early, after at least one value. */
record ValueEncoding(LongSupplier nanos) {
    private static final int MAX_VALUES = 10_000;
    private static final int RESPONSE_BYTES = 2 << 20;
    private static final Duration RESPONSE_TIME = Duration.ofSeconds(1);

    EncodeValuesResponse encode(ParsedSchema schema, EncodeValuesRequest request) {
        if (request.getValuesCount() > MAX_VALUES) {
            throw Faults.invalid("", "The request has more than " + MAX_VALUES + " values. Send smaller requests.");
        }
        EncodeValuesResponse.Builder response =
                EncodeValuesResponse.newBuilder().setExact(request.getExact());
        long startNanos = nanos.getAsLong();
        long bytes = 0;
        for (ByteString json : request.getValuesList()) {
            EncodedValue value = encodeValue(schema, request, json);
            response.addValues(value);
            bytes += value.getSerializedSize();
            if (bytes >= RESPONSE_BYTES || nanos.getAsLong() - startNanos >= RESPONSE_TIME.toNanos()) {
                break;
            }
        }
        return response.build();
    }

    private static EncodedValue encodeValue(ParsedSchema schema, EncodeValuesRequest request, ByteString json) {
        if (!json.isValidUtf8()) {
            return EncodedValue.newBuilder()
                    .setError("The value is not valid UTF-8.")
                    .build();
        }
        try {
            byte[] payload = schema.encode(
                    json.toStringUtf8(),
                    request.getMessage().isEmpty() ? null : request.getMessage(),
                    request.getExact());
            ByteBuffer value = ByteBuffer.allocate(1 + Integer.BYTES + payload.length)
                    .put((byte) 0)
                    .putInt(request.getId())
                    .put(payload);
            return EncodedValue.newBuilder()
                    .setEncoded(ByteString.copyFrom(value.flip()))
                    .build();
        } catch (InvalidDataException e) {
            return EncodedValue.newBuilder()
                    .setError(String.valueOf(e.getMessage()))
                    .build();
        }
    }
}
