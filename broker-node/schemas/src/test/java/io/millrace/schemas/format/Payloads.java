package io.millrace.schemas.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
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

    public static String decode(ParsedSchema schema, ByteBuffer payload) throws InvalidDataException {
        ByteArrayOutputStream text = new ByteArrayOutputStream();
        try (JsonGenerator json = JSON.createGenerator(limited(text))) {
            schema.decode(payload, json);
        } catch (IOException e) {
            if (text.size() > SchemaLimits.MAX_DECODED_BYTES) {
                throw new InvalidDataException("The output is too long.");
            }
            throw new UncheckedIOException(e);
        }
        return text.toString(StandardCharsets.UTF_8);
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
