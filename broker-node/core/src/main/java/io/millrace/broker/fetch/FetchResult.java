package io.millrace.broker.fetch;

import java.util.List;

/**
 * The result of a read.
 *
 * @param parts those to which the answers refer by index
 * @param neededBytes if positive, nothing was read: the first batch has this size, which was not allowed
 * @param servedParts how many parts had their turn before the response was full
 */
public record FetchResult(List<FetchQuery.Part> parts, List<FetchAnswer> answers, int neededBytes, int servedParts) {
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
