package io.millrace.broker.metadata.image;

import com.google.protobuf.ByteString;
import io.millrace.protocol.Faults;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.UUID;

/** Converts ids to and from the form in messages: 16 bytes, the most significant first. */
public final class IdBytes {
    public static final int LENGTH = 16;

    private IdBytes() {}

    public static ByteString of(UUID id) {
        return ByteString.copyFrom(array(id));
    }

    public static byte[] array(UUID id) {
        return ByteBuffer.allocate(LENGTH)
                .putLong(id.getMostSignificantBits())
                .putLong(id.getLeastSignificantBits())
                .array();
    }

    /** Returns the 22 characters by which Kafka's clients know an id. */
    public static String text(UUID id) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(array(id));
    }

    /** @throws IllegalArgumentException where there are not {@link #LENGTH} bytes */
    public static UUID id(ByteString bytes) {
        if (bytes.size() != LENGTH) {
            throw new IllegalArgumentException("an id must have " + LENGTH + " bytes, not " + bytes.size());
        }
        ByteBuffer buffer = bytes.asReadOnlyByteBuffer();
        return new UUID(buffer.getLong(), buffer.getLong());
    }

    /** Returns the id in a request. Faults: INVALID_REQUEST. */
    public static UUID requested(ByteString bytes) {
        try {
            return id(bytes);
        } catch (IllegalArgumentException e) {
            throw Faults.invalid("", "An id must be 16 bytes long.");
        }
    }
}
