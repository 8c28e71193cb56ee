package io.millrace.record;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The content of a record, which may be loaded only when it is requested. */
public interface RecordContent {
    long timestamp();

    byte @Nullable [] key();

    byte @Nullable [] value();

    List<RecordHeader> headers();
}
