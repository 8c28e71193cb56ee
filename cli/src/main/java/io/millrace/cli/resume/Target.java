package io.millrace.cli.resume;

import java.util.Map;

/** What an import must know about the records of its topic. */
public interface Target {
    /** Returns the log end of each partition. */
    Map<Integer, Long> ends();

    /** Returns whether the topic has no records. */
    boolean isEmpty();

    /**
     * Reads the records from these offsets on. Other partitions are read from their start.
     *
     * @throws io.millrace.cli.command.CliException if they cannot be read
     */
    Unconfirmed readFrom(Map<Integer, Long> offsets);
}
