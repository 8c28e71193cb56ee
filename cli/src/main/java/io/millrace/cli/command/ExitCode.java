package io.millrace.cli.command;

/**
 * The exit code of a command, for scripts. The numbers are part of the interface and appear in {@code millrace --help}.
 */
public enum ExitCode {
    OK(0, "success"),
    FAILURE(1, "general failure, such as a bug, a corrupt file or a failed check"),
    USAGE(2, "invalid command line"),
    /** The exit code of the JVM itself, with the options that the launcher sets. */
    OUT_OF_MEMORY(3, "out of memory; increase the heap, for example with MILLRACE_JAVA_OPTS=-Xmx1g"),
    UNAVAILABLE(4, "timed out or temporarily unavailable; you can retry, but a write may have taken effect"),
    REFUSED(5, "the request or its data was rejected; a retry will fail again"),
    NOT_FOUND(6, "topic, queue, file or other named object not found"),
    UNEQUAL(7, "replicas differ, or a replica cannot read its data");

    private final int number;
    private final String meaning;

    ExitCode(int number, String meaning) {
        this.number = number;
        this.meaning = meaning;
    }

    public int number() {
        return number;
    }

    public String meaning() {
        return meaning;
    }
}
