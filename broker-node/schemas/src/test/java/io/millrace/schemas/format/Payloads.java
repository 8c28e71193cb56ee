package io.millrace.schemas.format;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import io.millrace.schemas.protobuf.ProtobufSchema;
import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/** Decodes payloads with the broker's limit on the output. */
public final class Payloads {
    private static final JsonFactory JSON = new JsonFactory();

    private Payloads() {}

    public static String decode(ParsedSchema schema, byte[] payload) throws InvalidDataException {
        return decode(schema, ByteBuffer.wrap(payload));
    }

    public static String decodeExact(ParsedSchema schema, byte[] payload) throws InvalidDataException {
        return decode(schema, ByteBuffer.wrap(payload), true);
    }

    public static String decode(ParsedSchema schema, ByteBuffer payload) throws InvalidDataException {
        return decode(schema, payload, false);
    }

    private static String decode(ParsedSchema schema, ByteBuffer payload, boolean isExact) throws InvalidDataException {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        try (JsonGenerator json = JSON.createGenerator(limited(text))) {
            schema.decode(payload, json, isExact);
        } catch (IOException e) {
            if (text.size() > SchemaLimits.MAX_DECODED_BYTES) {
                throw new InvalidDataException("The output is too long.");
            }
            throw new UncheckedIOException(e);
        }
        return text.toString(StandardCharsets.UTF_8);
    }

    /** Checks that the exact form of a payload gives the same bytes again, and that the readable one does or warns. */
    public static void assertSurvives(ParsedSchema schema, byte[] payload) throws InvalidDataException {
        String exact = decodeExact(schema, payload);
        ParsedSchema.Encoded copy = schema.encode(exact, null, true);
        assertThat(copy.payload()).as("%s in %s", exact, schema.canonicalText()).isEqualTo(payload);
        assertThat(copy.warning()).isEmpty();
        String readable = decode(schema, payload);
        try {
            copy = schema.encode(readable, null, false);
        } catch (InvalidDataException refused) {
            // Without a name, only the first message of a Protobuf schema is accepted.
            assertThat(schema).as("%s: %s", readable, refused).isInstanceOf(ProtobufSchema.class);
            assertThat(payload[0]).as("%s: %s", readable, refused).isNotZero();
            return;
        }
        if (copy.warning().isEmpty()) {
            assertThat(copy.payload())
                    .as("%s in %s", readable, schema.canonicalText())
                    .isEqualTo(payload);
        }
    }

    private static OutputStream limited(ByteArrayOutputStream text) {
        return new FilterOutputStream(text) {
            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                text.write(bytes, offset, length);
                if (text.size() > SchemaLimits.MAX_DECODED_BYTES) {
                    throw new IOException("The output is too long.");
                }
            }
        };
    }
}
