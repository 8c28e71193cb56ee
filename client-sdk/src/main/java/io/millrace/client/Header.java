package io.millrace.client;

import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A record header. The array is not copied and must not be modified until {@code send} returns. A {@code null} value
 * differs from an empty one. Keys that start with {@code millrace-} are reserved.
 */
public record Header(String key, byte @Nullable [] value) {

    public static Header of(String key, String value) {
        return new Header(key, value.getBytes(StandardCharsets.UTF_8));
    }
}
