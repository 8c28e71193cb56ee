package io.millrace.output;

import java.io.IOException;

/**
 * Reports that the process that read the output has closed the pipe, as {@code head} does after ten lines. This is no
 * error: that process has all the output that it needs.
 */
public final class ClosedPipeException extends IOException {
    private static final long serialVersionUID = 1L;

    ClosedPipeException(IOException cause) {
        super("broken pipe", cause);
    }
}
