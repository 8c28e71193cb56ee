package io.millrace.broker.clean;

import io.millrace.record.BatchReader;
import io.millrace.replication.clean.RecordFilter;

/** Drops the records whose key matches a text, and notes the first key that cannot be decoded. One thread uses it. */
final class TextKeyFilter implements RecordFilter {
    private final DecodedKeys keys;
    private String undecoded = "";

    TextKeyFilter(DecodedKeys keys) {
        this.keys = keys;
    }

    @Override
    public boolean drops(BatchReader record) {
        boolean matches = keys.matches(record.key());
        if (undecoded.isEmpty() && !keys.problem().isEmpty()) {
            undecoded = "offset " + record.offset() + " (" + keys.problem() + ")";
        }
        return matches;
    }

    /** Returns the offset of that key with the reason, or an empty string. */
    String undecoded() {
        return undecoded;
    }
}
