package io.millrace.cli.resume;

/** Thrown if an import cannot continue, because its input differs from what an earlier run has stored. */
public final class ChangedInputException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    ChangedInputException(String message) {
        super(message);
    }
}
