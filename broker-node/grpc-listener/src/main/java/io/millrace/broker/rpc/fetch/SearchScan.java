package io.millrace.broker.rpc.fetch;

import io.millrace.v1.PartitionRange;
import io.millrace.v1.SubscribedRecord;
import io.millrace.v1.UnparsedRecords;
import java.util.List;
import java.util.function.LongPredicate;

/** The order in which a search reads its ranges and returns its matches. Used by one thread at a time. */
interface SearchScan {
    /** The maximum size of a read. It is larger than for a subscription, since few of the records wait for the client. */
    int READ_BYTES = 1 << 20;

    RecordMessages messages();

    /** Returns the ranges to read together, until they are done. */
    List<SubscribedPartition> nextPartitions();

    /** Returns the size of the next read. */
    int readBytes();

    /** Returns the matches for one response, or none if more has to be read first. */
    List<SubscribedRecord> nextMatches(LongPredicate mayHold);

    /** Whether the maximum number of matches was returned. */
    boolean isFull();

    /** Whether no range remains. */
    boolean isComplete();

    /** Returns the ranges that can have further matches. */
    List<PartitionRange> remaining();

    /** Returns a number that grows by one with each offset that leaves the remaining ranges. */
    long position();

    /** Returns the unparsed records outside the remaining ranges. */
    UnparsedRecords unparsed();
}
