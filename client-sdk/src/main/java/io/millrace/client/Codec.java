package io.millrace.client;

import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;

/**
 * Serializes and deserializes record keys or values. A {@code null} key or value is never passed to a codec.
 * Implementations must be thread safe.
 *
 * <p>See {@code io.millrace.client.json} and {@code io.millrace.client.protobuf} for more codecs.
 */
public interface Codec<T> {
    byte[] encode(T value);

    /** Deserializes a key or value. Throws a {@link RuntimeException} if the bytes are malformed. */
    T decode(byte[] bytes);

    /** Returns a codec that passes byte arrays through without copying. */
    static Codec<byte[]> bytes() {
        return of(bytes -> bytes, bytes -> bytes);
    }

    /** Returns a codec for UTF-8 strings. Decoding fails on malformed input. */
    static Codec<String> utf8() {
        return of(text -> text.getBytes(StandardCharsets.UTF_8), bytes -> {
            try {
                return StandardCharsets.UTF_8
                        .newDecoder()
                        .decode(ByteBuffer.wrap(bytes))
                        .toString();
            } catch (CharacterCodingException e) {
                throw new IllegalArgumentException("the data is not valid UTF-8", e);
            }
        });
    }

    /** Creates a codec from two functions. */
    static <T> Codec<T> of(Function<T, byte[]> encode, Function<byte[], T> decode) {
        return new Codec<>() {
            @Override
            public byte[] encode(T value) {
                return encode.apply(value);
            }

            @Override
            public T decode(byte[] bytes) {
                return decode.apply(bytes);
            }
        };
    }
}
