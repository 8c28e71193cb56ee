package io.millrace.record;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One record of a batch. Arrays are not copied: the caller must not change them afterwards.
 *
 * @param timestamp milliseconds since the epoch
 */
public record LogRecord(
        long offset, long timestamp, byte @Nullable [] key, byte @Nullable [] value, List<RecordHeader> headers)
        implements RecordContent {}
