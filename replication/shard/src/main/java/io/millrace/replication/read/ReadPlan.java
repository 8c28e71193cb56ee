package io.millrace.replication.read;

/** What the index shows of a read, before its batches are loaded. */
public sealed interface ReadPlan permits PlannedRead, ReadPlan.TooLarge, ReadPlan.NotInMemory, ReadPlan.Alone {
    /** The first batch has this size, which exceeds the limit of the read. */
    record TooLarge(int bytes) implements ReadPlan {}

    /** The first batch is in a file or a block, which the caller has excluded. */
    record NotInMemory() implements ReadPlan {}

    /** Only a read of the partition alone can answer: there is no batch, or the first is offloaded or damaged. */
    record Alone() implements ReadPlan {}
}
