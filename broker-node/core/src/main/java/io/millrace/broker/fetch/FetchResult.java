package io.millrace.broker.fetch;

import java.util.List;

/**
 * The result of a read.
 *
 * @param neededBytes if positive, nothing was read: the first batch has this size, which was not allowed
 */
public record FetchResult(List<FetchAnswer> answers, int neededBytes) {
    /** Returns the size of the batches. */
    public long bytes() {
        long bytes = 0;
        for (FetchAnswer answer : answers) {
            bytes += answer instanceof FetchAnswer.Records records
                    ? records.batches().remaining()
                    : 0;
        }
        return bytes;
    }
}
