package io.millrace.cli.resume;

import java.util.Map;

/** What an import must know about the records of its topic. */
public interface Target {
    /** Returns the log start and the log end of each partition. */
    Map<Integer, Span> bounds();

    /** Returns whether an offset within the last {@link #bounds} was skipped after a recovery, a restore or a failover. */
    boolean isSkipped(int partition, long offset);

    /**
     * Reads the records from these offsets on. Other partitions are read from their start.
     *
     * @throws io.millrace.cli.command.CliException if they cannot be read
     */
    Unconfirmed readFrom(Map<Integer, Long> offsets);
}
