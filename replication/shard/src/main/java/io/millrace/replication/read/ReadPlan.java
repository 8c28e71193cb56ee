package io.millrace.replication.read;

import io.millrace.replication.Isolation;

/** What the index shows of a read, before its batches are loaded. */
public sealed interface ReadPlan permits PlannedRead, ReadPlan.TooLarge, ReadPlan.NotInMemory, ReadPlan.Alone {
    /**
     * What the reads of one response share.
     *
     * @param usesStorage whether a read may begin in a file or a block
     * @param maxScatteredBytes a lower limit for a partition whose small extents lie between those of others. It leaves
     *     room for these, so that the response uses most bytes of a short range of the file
     */
    record Options(Isolation isolation, boolean usesStorage, int maxScatteredBytes) {}

    /** The first batch has this size, which exceeds the limit of the read. */
    record TooLarge(int bytes) implements ReadPlan {}

    /** The first batch is in a file or a block, which the caller has excluded. */
    record NotInMemory() implements ReadPlan {}

    /** Only a read of the partition alone can answer: there is no batch, or the first is offloaded or damaged. */
    record Alone() implements ReadPlan {}
}
