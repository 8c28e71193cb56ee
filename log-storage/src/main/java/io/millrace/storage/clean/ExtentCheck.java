package io.millrace.storage.clean;

import io.millrace.storage.index.ExtentRow;
import java.nio.ByteBuffer;

/** Verifies the bytes of extents. The log cannot do that, because it does not know the format of batches. */
@FunctionalInterface
public interface ExtentCheck {
    /** Returns whether the bytes, from position 0 to the limit, are those that were written for the extent. */
    boolean isSound(ExtentRow extent, ByteBuffer bytes);
}
